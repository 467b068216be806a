# Installs a lockmark package and runs `lockmark gate`. The summary appears on the workflow run's
# page and as a comment on the pull request.
#
#   - uses: OWNER/lockmark/deploy/package/action@v0.1.0
#     with:
#       package: https://github.com/OWNER/lockmark/releases/download/v0.1.0/FILE
#       arguments: |
#         contended
#         --quick
#         --on=local:redis
#         --baseline=lock=redis/lua
#         --candidate=lock=redis/redisson
name: lockmark gate
description: Fail the job if a distributed lock has a performance regression or a safety violation
inputs:
  package:
    description: >-
      HTTPS URL or local path of a lockmark .tar.gz or .deb. Use the .deb only if the job runs in a
      container of the matching Debian release.
    required: true
  sha256:
    description: Expected SHA-256 checksum of the package. The step fails if it does not match.
    default: ""
  servers:
    description: Space-separated list of apt packages to install for local servers
    default: redis-server
  arguments:
    description: Arguments for `lockmark gate`, one per line
    required: true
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
runs:
  using: composite
  steps:
    - name: Install lockmark
      shell: bash
      run: '"$GITHUB_ACTION_PATH/install"'
      env:
        LOCKMARK_PACKAGE: ${{ inputs.package }}
        LOCKMARK_SHA256: ${{ inputs.sha256 }}
        LOCKMARK_SERVERS: ${{ inputs.servers }}
    - name: Gate
      id: gate
      shell: bash
      run: '"$GITHUB_ACTION_PATH/gate"'
      env:
        LOCKMARK_ARGUMENTS: ${{ inputs.arguments }}
    - name: Comment
      if: inputs.comment == 'true' && github.event_name == 'pull_request'
      shell: bash
      run: '"$GITHUB_ACTION_PATH/comment"'
      env:
        GH_TOKEN: ${{ inputs.token }}
        GH_REPO: ${{ github.repository }}
        LOCKMARK_PULL_REQUEST: ${{ github.event.pull_request.number }}
        LOCKMARK_SUMMARY: ${{ steps.gate.outputs.summary }}
    - name: Verdict
      shell: bash
      run: '"$GITHUB_ACTION_PATH/verdict" "$LOCKMARK_STATUS" "$LOCKMARK_INCONCLUSIVE"'
      env:
        LOCKMARK_STATUS: ${{ steps.gate.outputs.status }}
        LOCKMARK_INCONCLUSIVE: ${{ inputs.inconclusive }}
