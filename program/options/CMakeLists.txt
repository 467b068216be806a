lockmark_library(lm_options SOURCES combinations.cpp groups.cpp password_command.cpp resume.cpp
  similar_option.cpp USES lm_runner CLI11::CLI11)
