# Installs a lockmark package and runs `lockmark gate`. The summary appears on the workflow run's
# page and as a comment on the pull request.
#
#   - uses: OWNER/lockmark/deploy/package/action@v1.0.0
#     with:
#       package: https://github.com/OWNER/lockmark/releases/download/v1.0.0/FILE
#       arguments: |
#         contended
#         --on=local:redis
#         --set=lock=exec/lock
#         --baseline=options.command='python3 main/my_lock.py'
#         --candidate=options.command='python3 my_lock.py'
#
# The example compares two versions of your client. It expects the pull request in the workspace and
# the base branch in the folder main.
name: lockmark gate
description: Fail the job if a distributed lock has a performance regression or a safety violation
inputs:
  package:
    description: >-
      HTTPS URL or local path of a lockmark .tar.gz or .deb. Use the .deb only if the job runs in a
      container of the matching Debian release. The text {arch} is replaced with the runner's
      architecture, which is x86_64 or aarch64 for a .tar.gz, and amd64 or arm64 for a .deb.
    required: true
  sha256:
    description: >-
      Expected SHA-256 checksum of the package, or one for each architecture, separated by spaces.
      The step fails if none matches.
    default: ""
  servers:
    description: Space-separated list of apt packages to install for local servers
    default: redis-server
  arguments:
    description: Arguments for `lockmark gate`, one per line
    required: true
  name:
    description: >-
      Name of this gate, which identifies its comment and its output folder. It must be unique among
      the gates that run on a pull request. By default, a gate is identified by its workflow, job,
      matrix values and arguments.
    default: ""
  comment:
    description: Whether to comment on the pull request (requires write access to pull requests)
    default: "true"
  inconclusive:
    description: How to treat an inconclusive result, either `warn` or `fail`
    default: warn
  token:
    description: GitHub token used to post the comment
    default: ${{ github.token }}
outputs:
  status:
    description: "Exit status of `lockmark gate`: 0 PASS, 1 REGRESSION, 2 error, 3 INCONCLUSIVE"
    value: ${{ steps.gate.outputs.status }}
  summary:
    description: Path of the Markdown summary
    value: ${{ steps.gate.outputs.summary }}
  folder:
    description: Path of the folder with this gate's summary, JUnit report (gate.xml) and runs
    value: ${{ steps.gate.outputs.folder }}
  benchmark:
    description: >-
      Path of the results for github-action-benchmark (customSmallerIsBetter), or empty if the gate
      wrote none
    value: ${{ steps.gate.outputs.benchmark }}
  bencher:
    description: >-
      Path of the results in Bencher Metric Format, or empty if the gate wrote none. Add
      --bmf-version=1 to the arguments for `bencher run --adapter json_v1`. Without it, the file is
      for `--adapter json_v0`.
    value: ${{ steps.gate.outputs.bencher }}
runs:
  using: composite
  steps:
    - name: Install lockmark
      shell: bash
      # The runner sends the signals of a cancellation only to the step's first process.
      run: exec "$GITHUB_ACTION_PATH/install"
      env:
        LOCKMARK_PACKAGE: ${{ inputs.package }}
        LOCKMARK_SHA256: ${{ inputs.sha256 }}
        LOCKMARK_SERVERS: ${{ inputs.servers }}
    # The previous step removes its policy-rc.d itself, unless it is killed.
    - name: Clean up after the installation
      if: always()
      shell: bash
      run: '"$GITHUB_ACTION_PATH/policy" remove'
    - name: Gate
      id: gate
      shell: bash
      run: '"$GITHUB_ACTION_PATH/gate"'
      env:
        LOCKMARK_ARGUMENTS: ${{ inputs.arguments }}
        LOCKMARK_NAME: ${{ inputs.name }}
        LOCKMARK_MATRIX: ${{ toJSON(matrix) }}
        LOCKMARK_MATRIX_INDEX: ${{ strategy.job-index }}
        # For a pull request, github.sha is a temporary merge commit.
        LOCKMARK_COMMIT: ${{ github.event.pull_request.head.sha || github.sha }}
    - name: Comment
      if: inputs.comment == 'true' && github.event_name == 'pull_request'
      shell: bash
      run: '"$GITHUB_ACTION_PATH/comment"'
      env:
        GH_TOKEN: ${{ inputs.token }}
        GH_REPO: ${{ github.repository }}
        LOCKMARK_PULL_REQUEST: ${{ github.event.pull_request.number }}
        LOCKMARK_ID: ${{ steps.gate.outputs.id }}
        LOCKMARK_SUMMARY: ${{ steps.gate.outputs.summary }}
    - name: Verdict
      shell: bash
      run: '"$GITHUB_ACTION_PATH/verdict" "$LOCKMARK_STATUS" "$LOCKMARK_INCONCLUSIVE"'
      env:
        LOCKMARK_STATUS: ${{ steps.gate.outputs.status }}
        LOCKMARK_INCONCLUSIVE: ${{ inputs.inconclusive }}
