if(LOCKMARK_AGENTS)
  set(agent_sources agents.cpp agents_inputs.cpp agents_placement.cpp launched.cpp)
else()
  set(agent_sources agents_absent.cpp)
endif()
lockmark_library(lm_runner
  SOURCES ${agent_sources}
    admins.cpp catalogue.cpp execute.cpp jobs.cpp limits.cpp next_step.cpp participants.cpp
    client_features.cpp client_option.cpp gate_channel.cpp recorded_execution.cpp row_labels.cpp
    resolved_target.cpp short_options.cpp traces.cpp verdict_setup.cpp watching.cpp
    any_server.cpp client_check.cpp client_sizing.cpp lock_patterns.cpp silent_targets.cpp
    job_template.cpp junit_names.cpp live_report.cpp probe_memory.cpp command_ledger.cpp
    options.cpp result_folder.cpp result_index.cpp runner.cpp series_progress.cpp
  USES lm_console lm_participants lm_proxy lm_metrics lm_workloads lm_combined lm_local lm_inject
    lm_exec lm_memory lm_faulty lm_backends
    lm_connection_string lm_gate lm_audit lm_report_html)
if(LOCKMARK_AGENTS)
  target_link_libraries(lm_runner PUBLIC lm_agents)
  lockmark_test(runner_agents_test SOURCES agents_test.cpp USES lm_cli LABELS unit)
else()
  target_link_libraries(lm_runner PRIVATE CLI11::CLI11)
endif()
lockmark_fuzz(result_index_fuzz SOURCES result_index_fuzz.cpp result_index.cpp
  USES lm_base fmt::fmt nlohmann_json::nlohmann_json LONGEST 1024)
