lockmark_test_library(lm_schema SOURCES generator.cpp USES lm_stored yaml-cpp)
add_executable(run_schema main.cpp)
target_link_libraries(run_schema PRIVATE lm_schema)
lockmark_test(schema_generator_test SOURCES generator_test.cpp USES lm_schema LABELS unit)
