lockmark_library(lm_sql OPTIMIZE O2
  SOURCES socket_state.cpp COLD_SOURCES tables.cpp USES lm_base fmt::fmt)
# <linux/tcp.h> and <netinet/tcp.h>, which Asio includes, exclude each other.
set_source_files_properties(socket_state.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
lockmark_test(sql_test
  SOURCES bound_session_test.cpp login_time_test.cpp options_test.cpp route_test.cpp
  USES lm_sql lm_async lm_config LABELS unit)
