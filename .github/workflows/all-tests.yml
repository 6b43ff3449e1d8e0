name: all tests
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  RunAnalyzers: true
jobs:
  list:
    # A private repository pays for its minutes, so its owner has to enable the schedule.
    if: >-
      github.event_name != 'schedule' || github.event.repository.visibility == 'public' || vars.NIGHTLY_TESTS == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v7
      # The suite sqlserver needs a server, which ci.yml provides.
      - id: list
        run: |
          source eng/common.sh
          source eng/shards.sh
          suites=$(shard_table | jq -Rnc '[inputs | scan("^[a-z]+")] | unique - ["sqlserver"]')
          echo "suites=$suites" >> "$GITHUB_OUTPUT"

  test:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          # The rolling-update tests build the previous release from the history.
          fetch-depth: 0
      - uses: ./.github/actions/set-up-integration
      # The runner has Docker, so a skipped container test is a failure here.
      - run: sed -i '/^RealContainerTests/d' eng/expected-skips.txt
      - run: ./test ${{ matrix.suite }}
      # Without root, the suite has skipped this shard.
      - run: sudo --preserve-env env "PATH=$PATH" ./test faults-network
        if: matrix.suite == 'faults'
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: test-results-${{ matrix.suite }}
          path: artifacts/test-results

  current-servers:
    # This job is skipped together with the list.
    needs: list
    uses: ./.github/workflows/current-servers.yml
