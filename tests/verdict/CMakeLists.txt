end_to_end_test(verdict_cli_test
  SOURCES verdict_cli_test.cpp ${PROJECT_SOURCE_DIR}/program/test_agents.cpp LONG)
target_compile_definitions(verdict_cli_test PRIVATE
  DEFECTIVE_LOCK="${CMAKE_CURRENT_SOURCE_DIR}/defective_lock.py"
  WITH_AGENTS=$<BOOL:${LOCKMARK_AGENTS}>)
