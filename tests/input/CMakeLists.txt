add_executable(deny_syscalls deny_syscalls.cpp)
target_link_libraries(deny_syscalls PRIVATE lm_flags)

end_to_end_test(input_test SOURCES input_test.cpp old_kernel_test.cpp LABELS server)
target_compile_definitions(input_test PRIVATE
  LOCKMARK_DENY_SYSCALLS="$<TARGET_FILE:deny_syscalls>"
  LOCKMARK_ODD_ADAPTER="$<TARGET_FILE:odd_adapter>")
add_dependencies(input_test deny_syscalls odd_adapter)

tiered_python_test(inputs_test.py)
