find_package(CLI11 REQUIRED)

add_subdirectory(console)
add_subdirectory(runner)
add_subdirectory(options)
add_subdirectory(commands)

lockmark_program(lockmark)
add_dependencies(lockmark lockmark_clock lockmark_links)

lockmark_test(cli_unit_test
  SOURCES commands/agreement_test.cpp commands/explain_test.cpp
    commands/gate/gate_side_test.cpp
    commands/help/command_line_test.cpp commands/table/table_lines_test.cpp
    console/progress_test.cpp console/wrap_test.cpp runner/exit_status_test.cpp
    runner/fault_catalogue_test.cpp runner/job_template_test.cpp runner/real_clients_test.cpp
    runner/result_index_test.cpp runner/silent_targets_test.cpp
  USES lm_cli lm_sample_result LABELS unit)
