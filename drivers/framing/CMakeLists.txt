find_library(NGHTTP2 nghttp2 REQUIRED)
find_path(NGHTTP2_INCLUDE nghttp2/nghttp2.h REQUIRED)

lockmark_library(lm_framing
  SOURCES framing.cpp stream.cpp text.cpp resp.cpp redis.cpp zookeeper.cpp sql.cpp postgres.cpp
    mysql.cpp mysql_values.cpp etcd.cpp etcd_text.cpp etcd_grpc.cpp etcd_gateway.cpp hpack.cpp
    http1.cpp
  USES fmt::fmt ${NGHTTP2})
target_include_directories(lm_framing PRIVATE ${NGHTTP2_INCLUDE})
