# A library that servers preload, so it brings none of ours with it; it lies beside the programs.
enable_language(C)
add_library(lockmark_links SHARED link_shim.c)
target_compile_options(lockmark_links PRIVATE -O2 -Wall -Wextra
  $<$<BOOL:${LOCKMARK_WERROR}>:-Werror>)
set_target_properties(lockmark_links PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} C_STANDARD 11 C_EXTENSIONS ON)
