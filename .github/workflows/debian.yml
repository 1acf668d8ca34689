# Runs one command in a clone on Debian, for the other workflows. The make targets install their own packages there.
name: Run on Debian

on:
  workflow_call:
    inputs:
      command:
        description: A shell command, run as root in the repository's root.
        type: string
        required: true
      privileged:
        description: Whether the command may create namespaces and mounts, as the end-to-end suites do.
        type: boolean
        default: false
      artifact:
        description: The name under which `path` is kept for later jobs.
        type: string
        default: ""
      path:
        description: A directory that the command writes.
        type: string
        default: ""

permissions: {}

jobs:
  run:
    runs-on: ${{ vars.RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 300
    permissions:
      contents: read
    container:
      image: gcc:16 # Debian 13, with a newer GCC than its own
      # --init reaps the processes of deleted pods. The cluster suite's containerd needs the host's cgroups, and a /tmp that is
      # not an overlay. vLLM's processes need more shared memory than Docker's 64 MiB.
      options: --init --shm-size=4g ${{ inputs.privileged && '--privileged --cgroupns=host --volume /tmp' || '' }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # Lint and the upgrade suites read the history.
          persist-credentials: false
      - name: Prepare the container
        # The clone belongs to the runner's user. The image and the packages bundle Debian's libraries, so those must be current.
        run: |
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -q
          DEBIAN_FRONTEND=noninteractive apt-get upgrade -q -y
      - name: Allow user namespaces
        if: inputs.privileged
        # Ubuntu's AppArmor denies them to users other than root, also in a privileged container. Other hosts lack the setting.
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e "$setting" ]; then echo 0 >"$setting"; fi
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
          package-manager-cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install Python and CMake
        # actions/setup-python has no builds for Debian. Only links go on PATH, so that CMake finds Debian's libraries, not conda-forge's.
        run: |
          version=$(cat .python-version)
          micromamba create --yes --quiet --prefix /opt/python --override-channels --channel conda-forge "python=$version" pip
          /opt/python/bin/pip install --quiet 'cmake~=4.4.0'
          for name in python3 "python$version" cmake ctest; do ln -s "/opt/python/bin/$name" /usr/local/bin; done
      - name: ${{ inputs.command }}
        env:
          COMMAND: ${{ inputs.command }}
        run: bash -euo pipefail -c "$COMMAND"
      - if: inputs.artifact != ''
        uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.artifact }}
          path: ${{ inputs.path }}
          if-no-files-found: error
          retention-days: 7
