lockmark_library(lm_base OPTIMIZE O2
  SOURCES files.cpp glob.cpp messages.cpp process.cpp redact.cpp url_text.cpp
    input_file.cpp key_set.cpp key_space.cpp quota_baseline.cpp
    syscalls.cpp child_process.cpp process_guard.cpp
    folder_lock.cpp interrupts.cpp password_source.cpp password_command.cpp memory_file.cpp
  USES fmt::fmt)
# Debian's name of it, or nothing elsewhere.
set_source_files_properties(process.cpp PROPERTIES
  COMPILE_DEFINITIONS LOCKMARK_ARCHITECTURE="${CMAKE_LIBRARY_ARCHITECTURE}")
lockmark_test(base_test SOURCES files_test.cpp key_space_test.cpp process_test.cpp redact_test.cpp
    child_process_test.cpp words_test.cpp
  USES lm_base LABELS unit)
lockmark_fuzz(redact_fuzz SOURCES redact_fuzz.cpp FUZZES lm_base LONGEST 256)
