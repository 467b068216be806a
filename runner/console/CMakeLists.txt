lockmark_library(lm_console
  SOURCES about.cpp build_text.cpp output_file.cpp progress.cpp terminal.cpp wrap.cpp
  USES lm_report lm_result)
write_libraries(${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_libraries.inc)
target_include_directories(lm_console PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
