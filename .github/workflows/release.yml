name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "v[0-9]+.[0-9]+.[0-9]+-*"]
  # A manual run is a rehearsal, even if it selects a tag.
  workflow_dispatch:
permissions: {}
jobs:
  test:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  # These are the suites of ./test integration. A release must not depend on a nightly run to test its packages.
  integration:
    strategy:
      fail-fast: false
      matrix:
        suite: [conformance, faults, stores, topology, packaging]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          # The rolling-update tests build the previous release from the history.
          fetch-depth: 0
      - uses: ./.github/actions/set-up-integration
      - run: ./test ${{ matrix.suite }}
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-results-${{ matrix.suite }}
          path: artifacts/test-results
          overwrite: true

  current-servers:
    uses: ./.github/workflows/current-servers.yml
    permissions:
      contents: read

  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          # MinVer reads the version from the tags.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/set-up-dotnet
      - run: >
          dotnet pack AspireElection.sln --configuration Release --output packages
          -p:ContinuousIntegrationBuild=true -p:RunAnalyzers=true
      # MinVer ignores a tag that is not a valid version, and takes the highest if a commit has several.
      - name: Check that every package has the version of the tag
        if: github.event_name == 'push' && startsWith(github.ref, 'refs/tags/')
        run: |
          for package in packages/*.nupkg; do
            if [[ $package != *".${GITHUB_REF_NAME#v}.nupkg" ]]; then
              echo "::error::$package does not have the version of the tag $GITHUB_REF_NAME"
              exit 1
            fi
          done
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: packages
          if-no-files-found: error

  # Only this job can obtain a key, and it runs no code from the repository.
  publish:
    if: github.event_name == 'push' && startsWith(github.ref, 'refs/tags/')
    needs: [test, integration, current-servers, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: dotnet new globaljson --sdk-version 11.0.100 --roll-forward latestFeature
      # The key expires after an hour, so it is requested last.
      - uses: NuGet/login@v1
        id: login
        with:
          user: ${{ vars.NUGET_USER }}
      # Symbol packages are pushed with their packages. Skipping duplicates lets a rerun complete a partial release. In
      # the first run, it would hide a package that nuget.org has refused with the same status, 409.
      - run: >
          dotnet nuget push "*.nupkg" --source https://api.nuget.org/v3/index.json --api-key "$KEY"
          ${{ github.run_attempt != '1' && '--skip-duplicate' || '' }}
        env:
          KEY: ${{ steps.login.outputs.NUGET_API_KEY }}
      # A skipped package's symbols are skipped too, even if their upload is what failed.
      - if: github.run_attempt != '1'
        run: dotnet nuget push "*.snupkg" --source https://api.nuget.org/v3/index.json --api-key "$KEY" --skip-duplicate
        env:
          KEY: ${{ steps.login.outputs.NUGET_API_KEY }}
