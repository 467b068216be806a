add_executable(reference_dump reference_dump.cpp)
target_link_libraries(reference_dump PRIVATE lm_flags lm_cli lm_sample_metrics)
target_compile_definitions(reference_dump PRIVATE WITH_AGENTS=$<BOOL:${LOCKMARK_AGENTS}>)
target_compile_options(reference_dump PRIVATE -O0)

end_to_end_test(reference_test
  SOURCES reference_test.cpp USES lm_cli RUNS reference_dump LABELS server)
