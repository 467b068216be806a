find_package(CLI11 REQUIRED)

set(lm_of_agents agents_absent.cpp)
if(LOCKMARK_AGENTS)
  set(lm_of_agents agents.cpp command_agent.cpp command_invitation.cpp command_merge.cpp
    launched.cpp)
  set(lm_agents_library lm_agents)
endif()
lockmark_library(lm_cli
  SOURCES about.cpp build_text.cpp capacity_runs.cpp catalogue.cpp command_capacity.cpp
    command_claims.cpp command_completion.cpp command_doctor.cpp command_faults.cpp
    command_gate.cpp command_help.cpp command_job.cpp command_line.cpp command_list.cpp
    command_report.cpp command_run.cpp command_table.cpp command_try.cpp command_up.cpp
    completion.cpp execute.cpp explain.cpp targets_file.cpp
    gate_bench.cpp gate_run.cpp gate_side.cpp jobs.cpp limits.cpp next_step.cpp output_file.cpp
    participants.cpp program.cpp resolved_target.cpp progress.cpp short_options.cpp table_lines.cpp
    table_maker.cpp terminal.cpp topics.cpp trial.cpp
    verdict_setup.cpp watching.cpp ${lm_of_agents}
    admins.cpp command_clean.cpp doctor_report.cpp
  USES lm_doctor
    lm_base lm_run ${lm_agents_library} lm_capacity lm_gate lm_claims lm_proxy lm_report
    lm_report_html lm_metrics lm_workloads lm_combined lm_local lm_inject lm_exec lm_memory
    lm_faulty lm_redis lm_zookeeper lm_etcd lm_mysql lm_postgres lm_connection_string CLI11::CLI11)
lockmark_templates(lm_cli lockmark::cli)
write_libraries(${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_libraries.inc)
set_source_files_properties(about.cpp PROPERTIES
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR}/generated)
add_executable(lockmark main.cpp)
target_link_libraries(lockmark PRIVATE lm_cli)
add_dependencies(lockmark lockmark_clock lockmark_links)

lockmark_test(cli_unit_test
  SOURCES command_line_test.cpp exit_status_test.cpp explain_test.cpp fault_catalogue_test.cpp
    gate_side_test.cpp progress_test.cpp real_clients_test.cpp table_lines_test.cpp
  USES lm_cli LABELS unit)
lockmark_test(cli_test
  SOURCES cli_failover_test.cpp cli_secrets_test.cpp cli_test.cpp cli_usage_test.cpp
    test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server LONG)
starts_lockmark(cli_test)
lockmark_test(table_cli_test SOURCES cli_table_test.cpp test_program.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(table_cli_test)
lockmark_test(cli_hostile_test
  SOURCES cli_hostile_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config lm_redis LABELS server)
starts_lockmark(cli_hostile_test)
lockmark_test(cli_redis_causes_test
  SOURCES cli_redis_causes_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(cli_redis_causes_test)
lockmark_test(secrets_cli_test SOURCES cli_leaks_test.cpp test_program.cpp
  USES lm_local lm_config LABELS server LONG)
starts_lockmark(secrets_cli_test)
lockmark_test(cli_metrics_test
  SOURCES cli_metrics_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
    ${PROJECT_SOURCE_DIR}/harness/metrics/test_scrape.cpp
  USES lm_local lm_config lm_metrics LABELS server)
starts_lockmark(cli_metrics_test)
# The same program, in the hands of other programs: tmux, shells, man, xmllint.
lockmark_test(cli_outputs_test
  SOURCES cli_completion_test.cpp cli_outputs_test.cpp cli_terminal_test.cpp test_program.cpp
    test_servers.cpp ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(cli_outputs_test)

# Servers that change in mid-run what they let a run do.
lockmark_test(mysql_causes_cli_test
  SOURCES mysql_causes_cli_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(mysql_causes_cli_test)
lockmark_test(zookeeper_causes_cli_test
  SOURCES zookeeper_causes_cli_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_zookeeper lm_local lm_config LABELS server)
starts_lockmark(zookeeper_causes_cli_test)

lockmark_test(gate_cli_test
  SOURCES cli_gate_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(gate_cli_test)
lockmark_test(soak_cli_test SOURCES cli_soak_test.cpp test_program.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(soak_cli_test)
target_compile_definitions(soak_cli_test PRIVATE LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
lockmark_test(counters_cli_test
  SOURCES cli_counters_test.cpp test_program.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server versions)
starts_lockmark(counters_cli_test)
lockmark_test(real_costs_test SOURCES real_costs_test.cpp
  USES lm_exec lm_redis lm_zookeeper lm_local LABELS interop versions_redis)
# By ./check --versions, on one version of a server at a time.
lockmark_test(versions_cli_test SOURCES versions_cli_test.cpp test_program.cpp
  USES lm_local lm_config LABELS versions)
starts_lockmark(versions_cli_test)
lockmark_test(docs_test SOURCES docs_test.cpp test_program.cpp
  USES lm_local lm_config lm_exec_readme LABELS server LONG)
starts_lockmark(docs_test)
target_compile_definitions(docs_test PRIVATE LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")

lockmark_test(package_test
  SOURCES fetch_servers_test.cpp package_test.cpp quickstart_test.cpp release_test.cpp
    test_program.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(package_test)
target_compile_definitions(package_test PRIVATE LOCKMARK_BUILD="${PROJECT_BINARY_DIR}")

# Lock clients that misbehave.
lockmark_test(exec_cli_test SOURCES cli_exec_readme_test.cpp cli_exec_test.cpp test_program.cpp
  USES lm_local lm_config lm_exec_readme LABELS server)
starts_lockmark(exec_cli_test)
target_compile_definitions(exec_cli_test PRIVATE
  LOCKMARK_ODD_ADAPTER="$<TARGET_FILE:odd_adapter>")
add_dependencies(exec_cli_test odd_adapter)

# Load from agents.
if(LOCKMARK_AGENTS)
  lockmark_test(agents_test
    SOURCES agents_lost_test.cpp agents_test.cpp test_agents.cpp test_program.cpp test_servers.cpp
      ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
    USES lm_agents lm_local lm_config lm_proxy LABELS server LONG)
  starts_lockmark(agents_test)
  lockmark_test(agents_hosts_test
    SOURCES agents_hosts_test.cpp test_agents.cpp test_hosts.cpp test_program.cpp
      ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
    USES lm_local lm_config LABELS server LONG)
  starts_lockmark(agents_hosts_test)
  # Of invitations that are made ahead, as Kubernetes needs them.
  lockmark_test(kubernetes_test
    SOURCES cli_invitation_test.cpp kubernetes_test.cpp test_program.cpp test_servers.cpp
      ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
    USES lm_local lm_config yaml-cpp LABELS server)
  starts_lockmark(kubernetes_test)
  target_compile_definitions(kubernetes_test PRIVATE LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
  lockmark_test(kubernetes_schema_test
    SOURCES kubernetes_schema_test.cpp test_program.cpp
    USES lm_local LABELS schema)
  starts_lockmark(kubernetes_schema_test)
  target_compile_definitions(kubernetes_schema_test PRIVATE
    LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
  # By others' launchers, which not every check installs.
  lockmark_test(launchers_test
    SOURCES launchers_test.cpp test_launchers.cpp test_program.cpp
    USES lm_local lm_config LABELS launchers)
  starts_lockmark(launchers_test)
  target_compile_definitions(launchers_test PRIVATE LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
endif()

# Faults on real servers.
lockmark_test(faults_cli_test
  SOURCES cli_faults_test.cpp test_program.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(faults_cli_test)
lockmark_test(capacity_cli_test
  SOURCES cli_capacity_test.cpp test_program.cpp test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config LABELS server LONG)
starts_lockmark(capacity_cli_test)
# Compares rates: by itself, and not in every check.
lockmark_test(likeness_test SOURCES likeness_test.cpp test_program.cpp
  USES lm_local lm_conformance LABELS contention LONG)
starts_lockmark(likeness_test)
set_tests_properties(likeness_test PROPERTIES RUN_SERIAL TRUE)
lockmark_test(power_test SOURCES power_test.cpp
  USES lm_cli lm_conformance LABELS server LONG)
lockmark_test(catalogue_cli_test
  SOURCES cli_catalogue_test.cpp test_program.cpp
  USES lm_local lm_config LABELS server)
starts_lockmark(catalogue_cli_test)

# Participants are this lockmark, which the tests start through the library.
foreach(row IN ITEMS "participants_test unit" "participants_server_test server"
    "survival_test server")
  separate_arguments(row)
  list(GET row 0 lm_name)
  list(GET row 1 kind)
  lockmark_test(${lm_name}
    SOURCES ${lm_name}.cpp participants_fixture.cpp test_program.cpp test_servers.cpp
      ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
    USES lm_cli LABELS ${kind} LONG)
  starts_lockmark(${lm_name})
endforeach()
target_sources(participants_test PRIVATE participants_broken_test.cpp)
