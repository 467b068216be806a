end_to_end_test(clean_test SOURCES clean_test.cpp LABELS server)
end_to_end_test(doctor_test SOURCES doctor_test.cpp LABELS server)

tiered_python_test(careful_commands_test.py)
tiered_python_test(removed_run_test.py)
tiered_python_test(server_storage_test.py)
