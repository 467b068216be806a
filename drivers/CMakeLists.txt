# Needs no more than headers: every target URL is read by it.
lockmark_library(lm_schemes OPTIMIZE O2
  SOURCES schemes.cpp)
lockmark_library(lm_combined OPTIMIZE O2
  SOURCES combined.cpp USES lm_async)
lockmark_library(lm_cluster_watch OPTIMIZE Og
  SOURCES server_sample.cpp cluster_watch.cpp
  USES lm_async lm_config fmt::fmt)
lockmark_test(cluster_watch_test SOURCES cluster_watch_test.cpp USES lm_cluster_watch LABELS unit)
# Each folder with a backend.hpp is a backend, whose locks are in the library lm_FOLDER.
add_library(lm_backends INTERFACE)
target_link_libraries(lm_backends INTERFACE lm_connection_string lm_framing lm_local)
backend_sources(descriptions backend.hpp)
foreach(description IN LISTS descriptions)
  cmake_path(GET description PARENT_PATH folder)
  cmake_path(GET folder FILENAME name)
  add_subdirectory(${name})
  target_link_libraries(lm_backends INTERFACE lm_${name})
endforeach()
foreach(folder IN ITEMS memory faulty framing exec sql)
  add_subdirectory(${folder})
endforeach()

# Connection strings of other clients. Needs none of the drivers, only libpq's parser.
pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)
backend_sources(dialects connection_string.cpp)
lockmark_library(lm_connection_string OPTIMIZE Og
  SOURCES connection_dialect.cpp connection_string.cpp connection_syntax.cpp connection_tls.cpp
    ${dialects}
  USES lm_base lm_config fmt::fmt nlohmann_json::nlohmann_json PkgConfig::libpq)
lockmark_test(connection_string_test
  SOURCES connection_string_test.cpp connection_string_property_test.cpp
  USES lm_connection_string LABELS unit)
lockmark_fuzz(connection_string_fuzz SOURCES connection_string_fuzz.cpp FUZZES lm_connection_string)
lockmark_test(backends_test SOURCES backends_test.cpp call_limits_test.cpp
  USES lm_backends LABELS unit)
