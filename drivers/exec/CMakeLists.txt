find_package(OpenSSL REQUIRED)
lockmark_library(lm_exec OPTIMIZE O2
  SOURCES session.cpp link.cpp wire.cpp wire_read.cpp child.cpp adapter_output.cpp
    call_failures.cpp cycle_wire.cpp
  COLD_SOURCES driver.cpp exec.cpp handshake_warnings.cpp
    library_options.cpp tls_checks.cpp
  USES lm_fingerprint lm_async lm_base lm_config lm_connection_string lm_tls fmt::fmt
    nlohmann_json::nlohmann_json)
lockmark_library(lm_fingerprint OPTIMIZE Og
  SOURCES sources/adapter_dependencies.cpp sources/adapter_files.cpp
    sources/dependency_list.cpp sources/fingerprint.cpp sources/go_sources.cpp
    sources/library_files.cpp sources/node_imports.cpp sources/sha256.cpp
    sources/source_references.cpp
  USES lm_base fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto)
foreach(language go java python)
  set(script ${PROJECT_SOURCE_DIR}/clients/launcher/${language}_project.sh)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
  file(READ ${script} lm_${language}_script)
endforeach()
file(CONFIGURE OUTPUT generated/project_scripts.cpp @ONLY CONTENT [[
namespace lockmark::exec {
extern const char* const project_scripts =
    R"lockmark(@lm_go_script@@lm_java_script@@lm_python_script@)lockmark";
}
]])
lockmark_generated(lm_fingerprint scripts ${CMAKE_CURRENT_BINARY_DIR}/generated/project_scripts.cpp)

lockmark_test_library(lm_exec_readme SOURCES testing/readme.cpp USES fmt::fmt)
lockmark_test(exec_unit_test SOURCES wire_test.cpp link_test.cpp session_test.cpp driver_test.cpp
    adapter_mistakes_test.cpp cycle_wire_test.cpp library_options_test.cpp
  USES lm_exec lm_exec_readme LABELS unit threaded)
lockmark_test(exec_fingerprint_test SOURCES sources/adapter_dependencies_test.cpp
    sources/fingerprint_test.cpp
  USES lm_fingerprint LABELS unit)
lockmark_test(exec_fingerprint_languages_test SOURCES sources/fingerprint_languages_test.cpp
  USES lm_fingerprint LABELS interop)
# A lock client that breaks the protocol in the way that it is told.
add_executable(odd_adapter EXCLUDE_FROM_ALL testing/odd_adapter.cpp)
target_link_libraries(odd_adapter PRIVATE lm_time nlohmann_json::nlohmann_json Threads::Threads)
target_compile_options(odd_adapter PRIVATE -O0)
lockmark_test(exec_odd_adapter_test SOURCES odd_adapter_test.cpp USES lm_exec LABELS unit
  RUNS odd_adapter DEFINES LOCKMARK_ODD_ADAPTER="$<TARGET_FILE:odd_adapter>")
lockmark_test(exec_conformance_test SOURCES conformance_test.cpp
  USES lm_exec lm_exec_readme lm_local lm_conformance LABELS server)
lockmark_test(exec_interop_test SOURCES interop_test.cpp duel_test.cpp crowd_test.cpp
  USES lm_exec lm_exec_readme lm_backends lm_local lm_conformance
  LABELS interop)
if(LOCKMARK_BUILD_TESTS)
  # It starts many JVMs at once, which can starve the agents and servers of other tests.
  set_tests_properties(exec_interop_test PROPERTIES RUN_SERIAL TRUE)
endif()

lockmark_fuzz(wire_fuzz SOURCES wire_fuzz.cpp wire_read.cpp
  USES lm_async lm_config fmt::fmt nlohmann_json::nlohmann_json LONGEST 256)
lockmark_fuzz(source_references_fuzz
  SOURCES sources/source_references_fuzz.cpp sources/source_references.cpp
    sources/dependency_list.cpp
  USES fmt::fmt nlohmann_json::nlohmann_json)
