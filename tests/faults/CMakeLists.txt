end_to_end_test(faults_cli_test SOURCES cli_faults_test.cpp LABELS server)
end_to_end_test(catalogue_cli_test SOURCES cli_catalogue_test.cpp LABELS extended)
