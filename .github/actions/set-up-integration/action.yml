name: Set up the integration tests
description: Installs the tools that the tests cannot fetch without root or without a conda client.
runs:
  using: composite
  steps:
    - uses: ./.github/actions/set-up-dotnet
    - uses: mamba-org/setup-micromamba@v3
    - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends wine wine64
      shell: bash
    # The runner's mysqld has an AppArmor profile that forbids the tests' data folders. Without it, one is fetched.
    - run: sudo rm --force /usr/sbin/mysqld && ! command -v mysqld
      shell: bash
    # A tool that cannot be fetched fails the job here, before any test runs.
    - run: eng/servers.sh redis postgres etcd pgbouncer chromium kube-apiserver kubectl docker-compose wine valkey-server garnet-server mariadbd mysqld azurite-blob
      shell: bash
