lockmark_library(lm_participants OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES interval_codec.cpp participant.cpp record_channel.cpp remote.cpp shared_memory.cpp
  COLD_SOURCES assignment.cpp deaths.cpp process_worker_pool.cpp
  USES lm_run)
lockmark_test(participants_memory_test SOURCES memory_test.cpp
  USES lm_participants LABELS unit threaded)
lockmark_fuzz(interval_codec_fuzz SOURCES interval_codec_fuzz.cpp FUZZES lm_participants)
