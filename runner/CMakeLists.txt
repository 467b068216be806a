if(LOCKMARK_AGENTS)
  set(agent_sources agents/agents.cpp agents/agents_inputs.cpp agents/agents_placement.cpp
    agents/passfile.cpp)
  set(agent_library lm_agents)
else()
  set(agent_sources agents/agents_absent.cpp)
endif()
lockmark_library(lm_runner OPTIMIZE Og
  SOURCES next_step.cpp runner.cpp saved_command.cpp clients/client_check.cpp
    clients/client_features.cpp console/about.cpp console/output_file.cpp console/progress.cpp
    console/standard_streams.cpp console/terminal.cpp execution/client_sizing.cpp
    execution/execute.cpp execution/gate_channel.cpp execution/participants.cpp
    execution/resource.cpp execution/recorded_execution.cpp execution/traces.cpp jobs/catalogue.cpp
    jobs/job_difference.cpp jobs/job_template.cpp jobs/jobs.cpp jobs/limits.cpp jobs/options.cpp
    jobs/row_labels.cpp jobs/run_names.cpp jobs/short_options.cpp jobs/unused_settings.cpp
    live/live_report.cpp live/watching.cpp saving/command_ledger.cpp saving/folder_origin.cpp
    saving/hidden_values.cpp saving/junit_names.cpp saving/latest_result.cpp
    saving/result_folder.cpp saving/result_index.cpp servers/admins.cpp servers/any_server.cpp
    servers/probe_memory.cpp servers/lock_names.cpp servers/machine.cpp servers/resolved_target.cpp
    servers/silent_targets.cpp servers/transport.cpp ${agent_sources}
  USES ${agent_library} lm_limits lm_metrics lm_participants lm_proxy lm_report_html lm_workloads
    lm_local lm_inject lm_combined lm_exec lm_memory lm_faulty lm_backends lm_connection_string
    OpenSSL::Crypto)
write_libraries(${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_libraries.inc)
target_include_directories(lm_runner PUBLIC ${CMAKE_CURRENT_BINARY_DIR}/generated)

lockmark_test(runner_test
  SOURCES console/progress_test.cpp console/terminal_test.cpp execution/exit_status_test.cpp
    jobs/fault_catalogue_test.cpp jobs/job_difference_test.cpp jobs/public_choices_test.cpp
    jobs/real_clients_test.cpp
    saving/result_index_test.cpp servers/silent_targets_test.cpp
  USES lm_cli lm_sample_result LABELS unit)
if(LOCKMARK_AGENTS)
  lockmark_test(runner_agents_test SOURCES agents/agents_test.cpp USES lm_cli LABELS unit)
endif()
lockmark_fuzz(result_index_fuzz SOURCES saving/result_index_fuzz.cpp saving/result_index.cpp
  USES lm_base lm_stored fmt::fmt nlohmann_json::nlohmann_json LONGEST 1024)
