find_library(LOCKMARK_UTF8PROC utf8proc REQUIRED)
lockmark_library(lm_base OPTIMIZE O2
  SOURCES files.cpp folder_lock.cpp glob.cpp input_file.cpp key_set.cpp key_space.cpp
    memory_file.cpp numerals.cpp quota_baseline.cpp redact.cpp utf8.cpp url_text.cpp
    messages/messages.cpp
    process/child_process.cpp process/interrupts.cpp process/password_command.cpp
    process/password_source.cpp process/process.cpp process/syscalls.cpp
  USES fmt::fmt ${LOCKMARK_UTF8PROC})
# Debian's name of it, or nothing elsewhere.
set_source_files_properties(process/process.cpp PROPERTIES
  COMPILE_DEFINITIONS LOCKMARK_ARCHITECTURE="${CMAKE_LIBRARY_ARCHITECTURE}")
lockmark_test(base_test
  SOURCES files_test.cpp key_space_test.cpp process/process_test.cpp redact_test.cpp
    process/child_process_test.cpp utf8_test.cpp words_test.cpp
  USES lm_base LABELS unit)
lockmark_fuzz(redact_fuzz SOURCES redact_fuzz.cpp FUZZES lm_base LONGEST 256)

add_subdirectory(templates)
add_subdirectory(time)
add_subdirectory(stats)
add_subdirectory(async)
