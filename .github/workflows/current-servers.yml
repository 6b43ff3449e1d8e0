# Runs the Redis and PostgreSQL shards on the servers of deploy/compose.yaml, which are later than the runner's.
name: current servers
on:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/set-up-integration
      - name: Put the current servers on PATH
        run: |
          micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$RUNNER_TEMP/servers" \
            postgresql=18 redis-server=8
          echo "$RUNNER_TEMP/servers/bin" >> "$GITHUB_PATH"
      - run: ./test {conformance,faults,stores}-{redis,postgres} stores-connection-strings
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-results-current-servers
          path: artifacts/test-results
          overwrite: true
