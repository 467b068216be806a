lockmark_library(lm_config OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES call.cpp distribution.cpp key_choice.cpp option.cpp parsed.cpp quantity.cpp
    retry_policy.cpp operations.cpp
  COLD_SOURCES access.cpp connections.cpp job.cpp key_load.cpp local_settings.cpp pasted_yaml.cpp
    public_value.cpp redaction.cpp settings.cpp stages.cpp target.cpp target_reader.cpp url.cpp
  USES lm_base lm_time lm_schemes lm_faults fmt::fmt yaml-cpp)
lockmark_test(config_test
  SOURCES
    access_test.cpp distribution_test.cpp job_test.cpp key_choice_test.cpp local_settings_test.cpp
    quantity_test.cpp redaction_test.cpp retry_policy_test.cpp target_test.cpp
    operations_test.cpp settings_test.cpp stages_test.cpp url_test.cpp
  USES lm_config LABELS unit)
lockmark_fuzz(target_fuzz SOURCES target_fuzz.cpp FUZZES lm_config)
lockmark_fuzz(url_fuzz SOURCES url_fuzz.cpp FUZZES lm_config LONGEST 256)
lockmark_fuzz(quantity_fuzz SOURCES quantity_fuzz.cpp FUZZES lm_config LONGEST 64)
# Jobs that lockmark ships are seeds.
file(GLOB lm_jobs ${PROJECT_SOURCE_DIR}/workloads/jobs/*.yaml)
lockmark_fuzz(job_fuzz SOURCES job_fuzz.cpp FUZZES lm_config SEEDS ${lm_jobs} LONGEST 1024)
