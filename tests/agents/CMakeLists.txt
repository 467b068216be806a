if(NOT LOCKMARK_AGENTS)
  return()
endif()

end_to_end_test(agents_test SOURCES agents_lost_test.cpp agents_test.cpp
  USES lm_agents lm_proxy LABELS extended)
end_to_end_test(agents_hosts_test SOURCES agents_hosts_test.cpp test_hosts.cpp
  USES lm_proxy LABELS extended)
end_to_end_test(agents_isolated_test SOURCES isolated_test.cpp LABELS server)
end_to_end_test(agents_code_test SOURCES isolated_code_test.cpp LABELS extended)
end_to_end_test(agents_isolated_extended_test SOURCES isolated_extended_test.cpp
  LABELS extended)
end_to_end_test(kubernetes_test SOURCES cli_invitation_test.cpp kubernetes_test.cpp
  USES yaml-cpp LABELS server)
end_to_end_test(kubernetes_schema_test SOURCES kubernetes_schema_test.cpp LABELS schema)
end_to_end_test(launchers_test SOURCES launchers_test.cpp test_launchers.cpp LABELS launchers)

tiered_python_test(agents_joining_test.py)
tiered_python_test(agents_secrets_test.py EXTENDED interop)
