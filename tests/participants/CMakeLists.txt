end_to_end_test(participants_test
  SOURCES participants_test.cpp participants_broken_test.cpp participants_fixture.cpp
  USES lm_cli LABELS unit SHARDS 3)
end_to_end_test(participants_server_test
  SOURCES participants_server_test.cpp participants_fixture.cpp
  USES lm_cli LABELS extended)
end_to_end_test(survival_test SOURCES survival_test.cpp participants_fixture.cpp
  USES lm_cli LABELS server)
