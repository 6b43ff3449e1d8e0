name: Set up the .NET SDK
description: Installs SDK 11, and pins it for this run.
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    # The committed global.json accepts any later SDK, so it would select the runner's newest.
    - run: >
        dotnet new globaljson --sdk-version 11.0.100 --roll-forward latestFeature --force
        --test-runner Microsoft.Testing.Platform
      shell: bash
