lockmark_library(lm_fault_matrix OPTIMIZE Og
  SOURCES fault_matrix.cpp fault_output.cpp fault_selection.cpp fault_summary.cpp
    faults_command.cpp
  USES lm_runner)
lockmark_test(fault_matrix_test
  SOURCES fault_matrix_test.cpp
  USES lm_fault_matrix lm_sample_result LABELS unit)
