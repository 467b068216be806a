lockmark_library(lm_async OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES scope.cpp frame_pool.cpp fd_watch.cpp socket_watch.cpp lanes.cpp stream.cpp wait_queue.cpp
    asio.cpp background_call.cpp resolver.cpp credentials.cpp sockets.cpp
  HOT_SOURCES loop.cpp timer_queue.cpp
  USES lm_base lm_time Threads::Threads)
lockmark_test(async_test SOURCES async_test.cpp lanes_test.cpp socket_watch_test.cpp
  cleanup_test.cpp wait_queue_test.cpp login_test.cpp sockets_test.cpp
  USES lm_async LABELS unit threaded)
lockmark_test(frames_test SOURCES frames_test.cpp USES lm_async LABELS unit)
lockmark_test(stream_test SOURCES stream_test.cpp USES lm_async LABELS unit threaded)

lockmark_library(lm_tls OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES tls.cpp client_key.cpp USES lm_async fmt::fmt OpenSSL::SSL)
lockmark_test(tls_test
  SOURCES tls_test.cpp testing/tls_test_peer.cpp
  USES lm_tls LABELS unit threaded)
