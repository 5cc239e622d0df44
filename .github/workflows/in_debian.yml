# Runs one command as root on Debian 12, for the other workflows. The command installs the packages that it needs, and
# this installs the toolchains.
name: In Debian
on:
  workflow_call:
    inputs:
      name: {type: string, required: true}
      command: {type: string, required: true}
      minutes: {type: number, required: true}
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # The tests use namespaces, loop devices and huge pages. The init process reaps the nodes that they kill.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # old releases are built from the history
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
      - run: .github/toolchains.sh /opt/toolchains && echo /opt/toolchains/bin >>"$GITHUB_PATH"
      - uses: dtolnay/rust-toolchain@master
        with:
          toolchain: '1.100'
          components: clippy, rustfmt
          targets: aarch64-unknown-linux-gnu
      - run: ${{ inputs.command }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: results-${{ inputs.name }}
          path: build-results
