find_library(NGHTTP2 nghttp2 REQUIRED)
find_path(NGHTTP2_INCLUDE nghttp2/nghttp2.h REQUIRED)
find_library(PROTOBUF protobuf REQUIRED)

backend_sources(parsers framing/*.cpp)
lockmark_library(lm_framing OPTIMIZE Og
  SOURCES stream.cpp text.cpp resp.cpp sql.cpp hpack.cpp http1.cpp bursts.cpp
    ../framers.cpp ${parsers}
  USES fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto ZLIB::ZLIB ${NGHTTP2} ${PROTOBUF})
target_include_directories(lm_framing PUBLIC ${NGHTTP2_INCLUDE})

lockmark_test(framing_test
  SOURCES scripts_test.cpp sql_test.cpp stream_test.cpp testing/etcd_scripts.cpp
    testing/mysql_scripts.cpp testing/postgres_scripts.cpp testing/redis_scripts.cpp
    testing/zookeeper_scripts.cpp bursts_test.cpp
  USES lm_framing ZLIB::ZLIB LABELS unit)
lockmark_fuzz(framing_fuzz SOURCES framing_fuzz.cpp FUZZES lm_framing LONGEST 1024)
