lockmark_library(lm_async SOURCES loop.cpp scope.cpp signal.cpp timer_queue.cpp fd_watch.cpp
  socket_watch.cpp lanes.cpp stream.cpp wait_queue.cpp asio.cpp
  USES lm_base lm_time Threads::Threads)
# Asio 1.22 chooses between aligned_alloc and operator new by whether a standard header happens to
# come before it, so two files of one program disagree on who frees a coroutine's frame. A thread
# keeps frames that have ended for the next ones: preset are two, and an attempt ends five or six.
target_compile_definitions(lm_async PUBLIC
  ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED ASIO_DISABLE_STD_ALIGNED_ALLOC
  ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=16)
# g++ 12 takes asio's own pair of operator new and delete for a coroutine's frame for a mismatch
# when it inlines only one of the two.
target_compile_options(lm_async PUBLIC -Wno-mismatched-new-delete)
lockmark_test(async_test SOURCES async_test.cpp lanes_test.cpp socket_watch_test.cpp
  wait_queue_test.cpp
  USES lm_async LABELS unit threaded)
lockmark_test(frames_test SOURCES frames_test.cpp USES lm_async LABELS unit)
lockmark_test(stream_test SOURCES stream_test.cpp USES lm_async LABELS unit threaded)

find_package(OpenSSL REQUIRED)
lockmark_library(lm_tls SOURCES tls.cpp USES lm_async fmt::fmt OpenSSL::SSL)
lockmark_test(tls_test
  SOURCES tls_test.cpp testing/tls_test_peer.cpp
  USES lm_tls LABELS unit threaded)
