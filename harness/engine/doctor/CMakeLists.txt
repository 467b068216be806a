lockmark_library(lm_doctor OPTIMIZE Og
  SOURCES client_pair.cpp diagnosis.cpp
  USES lm_async lm_housekeeping lm_measure fmt::fmt)
