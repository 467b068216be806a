end_to_end_test(clean_test SOURCES clean_test.cpp LABELS server)
end_to_end_test(doctor_test SOURCES doctor_test.cpp LABELS server)
