# Needs no more than headers: every target URL is read by it.
lockmark_library(lm_schemes OPTIMIZE O2
  SOURCES schemes.cpp)
lockmark_library(lm_combined OPTIMIZE O2
  SOURCES combined.cpp USES lm_async)
lockmark_library(lm_cluster_watch OPTIMIZE O2
  SOURCES server_sample.cpp cluster_watch.cpp
  USES lm_async lm_config fmt::fmt)
lockmark_test(cluster_watch_test SOURCES cluster_watch_test.cpp USES lm_cluster_watch LABELS unit)
foreach(folder IN ITEMS memory faulty framing conformance redis zookeeper etcd mysql postgres exec)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()

# Connection strings of other clients. Needs none of the drivers, only libpq's parser.
pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)
lockmark_library(lm_connection_string OPTIMIZE Og
  SOURCES connection_dialect.cpp connection_string.cpp connection_syntax.cpp connection_tls.cpp
    etcd/connection_string.cpp mysql/connection_string.cpp postgres/connection_string.cpp
    redis/connection_string.cpp zookeeper/connection_string.cpp
  USES lm_config fmt::fmt PkgConfig::libpq)
lockmark_test(connection_string_test
  SOURCES connection_string_test.cpp connection_string_property_test.cpp
  USES lm_connection_string LABELS unit)
lockmark_fuzz(connection_string_fuzz SOURCES connection_string_fuzz.cpp FUZZES lm_connection_string)
