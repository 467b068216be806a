lockmark_library(lm_config OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES operations.cpp option.cpp values/call.cpp values/distribution.cpp values/key_choice.cpp
    values/problem.cpp values/quantity.cpp values/retry_policy.cpp
  COLD_SOURCES connections.cpp job.cpp job_keys.cpp key_load.cpp redaction.cpp
    settings.cpp stages.cpp target/access.cpp target/local_settings.cpp target/target.cpp
    target/target_reader.cpp target/url.cpp values/public_value.cpp
  USES lm_base lm_time lm_schemes lm_faults fmt::fmt yaml-cpp)
lockmark_test(config_test
  SOURCES job_keys_test.cpp job_test.cpp operations_test.cpp redaction_test.cpp settings_test.cpp
    stages_test.cpp target/access_test.cpp
    target/local_settings_test.cpp target/target_test.cpp target/url_test.cpp
    values/distribution_test.cpp values/key_choice_test.cpp values/quantity_test.cpp
    values/retry_policy_test.cpp
  USES lm_config LABELS unit)
lockmark_fuzz(target_fuzz SOURCES target/target_fuzz.cpp FUZZES lm_config)
lockmark_fuzz(url_fuzz SOURCES target/url_fuzz.cpp FUZZES lm_config LONGEST 256)
lockmark_fuzz(quantity_fuzz SOURCES values/quantity_fuzz.cpp FUZZES lm_config LONGEST 64)
# Jobs that lockmark ships are seeds.
file(GLOB lm_jobs ${PROJECT_SOURCE_DIR}/workloads/jobs/*.yaml)
lockmark_fuzz(job_fuzz SOURCES job_fuzz.cpp FUZZES lm_config SEEDS ${lm_jobs} LONGEST 1024)

add_subdirectory(trace)
add_subdirectory(pace)
add_subdirectory(faults)
