# Copy this job into .gitlab-ci.yml. It runs the quick gate for merge requests and the full gate
# for scheduled pipelines. Regressions appear in the test report of the merge request. GitLab
# compares that report with the one of the target branch, so the job also runs there.
gate:
  image:
    name: mambaorg/micromamba:2-debian12
    docker: {user: root}
  timeout: 1 hour
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables: {DEPTH: "--quick", BASELINE: "$CI_MERGE_REQUEST_DIFF_BASE_SHA"}
    - if: $CI_PIPELINE_SOURCE == "schedule"
      variables: {DEPTH: "--full", BASELINE: "HEAD~20"}
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      variables: {DEPTH: "--quick", BASELINE: "HEAD~1"}
  variables:
    GIT_DEPTH: 0
  before_script:
    - apt-get update && apt-get install -y --no-install-recommends git ca-certificates
    - git config --global --add safe.directory "$CI_PROJECT_DIR"
    - deploy/toolchain /
  script:
    # A merged results pipeline tests the merge with the target branch, and names that commit.
    - deploy/ci/gate.sh "$DEPTH" "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$BASELINE}"
  # Status 3 means inconclusive. Shared runners can be noisy, so only warn.
  allow_failure:
    exit_codes: [3]
  artifacts:
    when: always
    paths: [build/gate]
    reports:
      junit: build/gate/*.xml
