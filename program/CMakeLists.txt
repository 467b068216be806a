find_package(CLI11 REQUIRED)

if(LOCKMARK_AGENTS)
  set(agent_commands commands/command_agent.cpp commands/command_invitation.cpp
    commands/command_merge.cpp)
else()
  set(agent_commands commands/without_agents.cpp)
endif()
lockmark_library(lm_cli OPTIMIZE Og
  SOURCES program.cpp options/combinations.cpp options/groups.cpp options/password_command.cpp
    options/foreign_folder.cpp options/resume.cpp commands/command_audit.cpp
    commands/command_capacity.cpp commands/command_claims.cpp commands/command_clean.cpp
    commands/command_doctor.cpp commands/command_faults.cpp commands/command_fetch.cpp
    commands/command_gate.cpp commands/command_init.cpp commands/command_job.cpp
    commands/command_list.cpp commands/command_run.cpp commands/command_table.cpp
    commands/command_try.cpp commands/command_up.cpp commands/explain.cpp commands/run_summary.cpp
    commands/help/command_completion.cpp commands/help/command_help.cpp
    commands/help/command_line.cpp commands/help/completion.cpp commands/help/help_page.cpp
    commands/help/topics.cpp commands/report/command_report.cpp ${agent_commands}
    commands/try_output.cpp
  USES lm_audit lm_capacity lm_claims lm_fault_matrix lm_gate lm_table lm_what_if lm_doctor
    CLI11::CLI11)
lockmark_templates(lm_cli lockmark::cli commands/help)

add_executable(lockmark main.cpp)
get_property(lm_measured_path GLOBAL PROPERTY lm_libraries_O2)
# mold keeps the first copy of an inline function, so the fully optimized libraries come first.
target_link_libraries(lockmark PRIVATE ${lm_measured_path} lm_cli)
add_dependencies(lockmark lockmark_clock lockmark_links)

lockmark_test_library(lm_sample_metrics SOURCES testing/sample_results.cpp
  USES lm_capacity lm_gate lm_metrics_testing)
lockmark_test(cli_unit_test
  SOURCES metrics_contract_test.cpp commands/agreement_test.cpp commands/explain_test.cpp
    options/job_template_test.cpp commands/help/command_line_test.cpp
    commands/help/topics_test.cpp commands/report/verdict_outputs_test.cpp
    commands/try_output_test.cpp
  USES lm_cli lm_sample_metrics LABELS unit)
lockmark_fuzz(report_fuzz SOURCES commands/report/report_fuzz.cpp
  FUZZES lm_report lm_fault_matrix lm_table LONGEST 60)
if(TARGET report_fuzz)
  target_compile_definitions(report_fuzz PRIVATE
    LOCKMARK_RUN_JSON="${PROJECT_SOURCE_DIR}/harness/output/rows/sample_run.json")
endif()
