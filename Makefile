# The front door. Each target first installs what it needs, from Debian's packages or else from conda-forge, and says so.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help help-all core test-core run run-kubernetes install package image image-root test test-all test-up test-serve test-kubernetes test-cluster test-packages \
  test-demo test-gateway test-dynamo test-oracles test-sources test-engines test-engine-rules test-clients test-openapi test-differential test-kill test-streams soak fuzz lint format \
  test-browser test-monitoring test-monitoring-go test-traces test-trainers test-standalone test-sim test-threads test-upgrade test-cluster-ipv6 test-cluster-users \
  bench bench-apiserver bench-engines bench-fetch bench-folders bench-gateway bench-gpu bench-placement bench-publishing bench-rollout clean configure-dev dev release release-for-tests \
  dist test-cluster-upgrade test-cluster-weights deb portable portable-root image-root-arm64 test-arm64 test-multinode test-kubernetes-lws docs \
  test-local test-combinations test-slice test-rebuilds test-go test-root test-real-engines test-dist test-generations test-dynamo-vllm \
  test-sim-short test-versions test-versions-short test-dynamo-short check-gcc test-gcc
MAKEFLAGS += --no-print-directory

PYTHON := tools/python
PRESET := $(if $(SANITIZE),asan,dev)
DEV := build/$(PRESET)
# The end-to-end tests run the program of this preset. CI chooses `dev`, whose objects are then linked into a single program.
RELEASE_PRESET ?= release
RELEASE := build/$(RELEASE_PRESET)
ifeq ($(RELEASE_PRESET),dev)
export DYNAMOD_BINARY ?= $(CURDIR)/$(RELEASE)/single/dynamod
else ifneq ($(RELEASE_PRESET),release)
export DYNAMOD_BINARY ?= $(CURDIR)/$(RELEASE)/src/cli/dynamod
endif
RUN_FLAGS :=
ENGINE :=
PREFIX ?= /usr/local
VERSION := $(shell awk '/^project.dynamod VERSION/ { print $$3 }' CMakeLists.txt)
IMAGE := localhost/dynamod:$(VERSION)
IMAGE_ARCHIVE := dist/dynamod-image.tar
ARM64_CMAKE_FLAGS :=
# With SHORT, as in CI, clang-tidy and GCC check only the files that have changed since the previous release.
SINCE := $(if $(SHORT),--since $(shell awk -F '"' '/^PREVIOUS = / { print $$2 }' tests/harness/releases.py))

CONDA_BIN := $(CURDIR)/build/conda/bin
WITH_CONDA := PATH="$(CONDA_BIN):$$PATH"
TOOLCHAIN := $(shell DYNAMOD_TOOLCHAIN="$(DYNAMOD_TOOLCHAIN)" tools/bootstrap --toolchain)
PORTABLE_PRESET := portable
ifeq ($(TOOLCHAIN),conda)
export PATH := $(CONDA_BIN):$(PATH)
export CMAKE_TOOLCHAIN_FILE := $(CURDIR)/cmake/Conda.cmake
PORTABLE_PRESET := release
endif

COMMON_TARGETS := run|core|install|test|test-(local|combinations|rebuilds|go|root|real-engines|dist|all)|lint|format|docs|clean|help-all
TARGET_LIST = sed -n 's/^\([a-z0-9-]*\):.*\#\# /  make \1\t/p' $(MAKEFILE_LIST)

help: ## List the common targets
	@$(TARGET_LIST) | grep -E '^  make ($(COMMON_TARGETS))[[:space:]]' | expand -t 26

help-all: ## List all targets, with the packages, the parts of each suite and the benchmarks
	@$(TARGET_LIST) | expand -t 28

# The first build takes minutes, so the engine is downloaded meanwhile, unless RUN_FLAGS may choose another.
run: configure-dev ## Build dynamod and run its demo on this machine (ENGINE=mock needs no download)
ifeq ($(wildcard $(DEV)/src/cli/dynamod)$(filter mock,$(ENGINE))$(filter --engine% --help -h,$(RUN_FLAGS)),)
	@$(PYTHON) tools/build-demo $(DEV) $(or $(ENGINE),vllm)
else
	@cmake --build $(DEV) --target dynamod
endif
	@$(DEV)/src/cli/dynamod demo $(if $(ENGINE),--engine $(ENGINE)) $(if $(filter mock,$(ENGINE)),--data-dir build/up) $(RUN_FLAGS)

run-kubernetes: release-for-tests ## The same on a real Kubernetes API server, with Dynamo's own workers (micromamba or Go 1.27 in PATH)
	@$(PYTHON) tools/run

core: configure-dev ## Build only the operator, the agent and the gateway, as build/dev/src/cli/dynamod-core
	@cmake --build $(DEV) --target dynamod-core

install: $(if $(filter conda,$(TOOLCHAIN)),portable-root,release) ## Install the program, its man page, completions and examples (PREFIX=/usr/local, DESTDIR=)
ifeq ($(TOOLCHAIN),conda)
	@mkdir -p "$(DESTDIR)$(PREFIX)"
	@cp --recursive --no-dereference --remove-destination build/portable-root/. "$(DESTDIR)$(PREFIX)"
else
	@cmake --build $(RELEASE) --target manuals
	@DESTDIR="$(DESTDIR)" cmake --install $(RELEASE) --prefix "$(PREFIX)" --strip
endif

dist: package image ## Write a release to dist/: the packages, the image, the chart, the manifests, an SBOM and checksums (IMAGE=, ARM64=1)
	@$(PYTHON) tools/set-version --check
	@packaging/dist $(RELEASE)/src/cli/dynamod $(VERSION) "$(IMAGE)" dist

package: $(if $(filter debian,$(TOOLCHAIN)),deb) portable ## Write a wheel, a relocatable .tar.gz and, on Debian, a .deb to dist/

portable: portable-root ## Write only the wheel and the .tar.gz, which run on glibc 2.28 or later (micromamba, mamba or conda in PATH)
	@packaging/tarball build/portable-root $(VERSION) dist
	@$(WITH_CONDA) packaging/wheel build/portable-root $(VERSION) dist

deb: release ## Write only the .deb
	@tools/bootstrap package
	@cmake --build $(RELEASE) --target manuals
	@packaging/deb $(RELEASE) $(VERSION) dist

image: image-root $(if $(ARM64),image-root-arm64) ## Write the container image to dist/dynamod-image.tar, without Docker (IMAGE=localhost/dynamod:VERSION; ARM64=1 adds arm64)
	@packaging/image build/image-root $(VERSION) "$(IMAGE)" $(IMAGE_ARCHIVE) $(if $(ARM64),arm64=build/image-root-arm64)

test: dev ## Build and run the unit tests (SANITIZE=1 adds ASan, UBSan, the simulations and the fuzzers' inputs)
	@$(PYTHON) tools/run-ctest $(DEV) --label-exclude apiserver_oracle $(if $(SANITIZE),,--exclude-regex '^(sim/|fuzz_)')

test-core: configure-dev ## Run the unit tests and the simulations of the operator, the agent and the gateway
	@cmake --build $(DEV) --target core_tests
	@$(PYTHON) tools/run-ctest $(DEV) --label-regex '^core$$'

# Apart from `test` and `test-combinations`, a suite is a list of targets that need the same things.
LOCAL_TESTS := test-up test-serve test-browser test-gateway test-dynamo test-monitoring test-streams test-kill test-openapi
REBUILD_TESTS := test-sim test-versions test-threads test-gcc test-standalone test-upgrade
GO_TESTS := test-kubernetes test-generations test-kubernetes-lws test-clients test-differential test-oracles test-sources test-monitoring-go
ROOT_TESTS := test-cluster test-cluster-weights test-cluster-ipv6 test-cluster-users test-cluster-upgrade test-multinode
ENGINE_TESTS := test-engines test-dynamo-vllm test-engine-rules test-traces test-trainers
DIST_TESTS := test-packages test-demo test-arm64

test-local: ## Test the program on this machine, with kubectl, SDKs, a browser and Dynamo's runtime
	@$(PYTHON) tools/run-suites $(LOCAL_TESTS)

test-combinations: release-for-tests ## Test every pair of fleet, event and client (SEED=1; builds the previous release once)
	@tools/bootstrap previous-release
	@tests/soak/run --seed $(or $(SEED),1)

test-rebuilds: ## Run the tests that need further builds: 200 seeds, ThreadSanitizer, GCC, single sources, old releases
	@$(PYTHON) tools/run-suites $(REBUILD_TESTS)

test-go: ## Test against Kubernetes and other projects' servers and clients (needs Go 1.27)
	@$(PYTHON) tools/run-suites $(GO_TESTS)

test-root: ## Test the chart and the image on a real kubelet (needs root and Go 1.27)
	@$(PYTHON) tools/run-suites $(ROOT_TESTS)

test-real-engines: ## Test with real vLLM and SGLang (needs Go 1.27, 15 GB of downloads and 8 GB of memory)
	@$(PYTHON) tools/run-suites $(ENGINE_TESTS)

test-dist: ## Test the packages and images of a release (needs root, micromamba and 8 GB of memory)
	@$(PYTHON) tools/run-suites $(DIST_TESTS)

test-all: ## Run lint and these eight suites, go on after a failure, and sum up
	@SANITIZE=1 $(PYTHON) tools/run-suites lint docs test $(LOCAL_TESTS) test-combinations $(REBUILD_TESTS) $(GO_TESTS) $(ROOT_TESTS) \
	  $(ENGINE_TESTS) $(DIST_TESTS)

test-slice: release-for-tests ## Run the five minutes of the combinations that CI runs
	@tests/soak/run --slice --jobs 1

test-sim-short: configure-dev ## Run the three seeds of each simulation that CI runs
	@cmake --build $(DEV) --target simulations
	@DYNAMOD_VERSIONS_SIM=$(DEV)/tests/sim/versions/versions_sim tests/versions/run simulation --seeds 1-2 --steps 12 --quick
	@$(PYTHON) tools/run-ctest $(DEV) --build-config short --tests-regex '^short/'

SEEDS := 200
test-sim: ## Simulate the operator, the agent and the gateway with SEEDS (200) seeds, on the libraries of the release build
	@tools/bootstrap build
	@cmake --preset $(RELEASE_PRESET) --log-level=WARNING
	@cmake --build $(RELEASE) --target simulations
	@DYNAMOD_SIM_SEEDS=$(SEEDS) $(PYTHON) tools/run-ctest $(RELEASE) --tests-regex '^seeds/' --parallel $$(nproc)

test-versions: release-for-tests ## Compare versions with a model in random histories: SEEDS (200) simulated ones, and some on real processes
	@cmake --build $(RELEASE) --target versions_sim
	@DYNAMOD_VERSIONS_SIM=$(RELEASE)/tests/sim/versions/versions_sim tests/versions/run simulation --seeds 1-$(SEEDS) --jobs $$(nproc)
	@tests/versions/run serve up --seeds 1-4 --steps 25 --jobs 4

test-versions-short: release-for-tests ## Play the two histories of versions on real processes that CI runs
	@tests/versions/run serve --seeds 1-2 --steps 12 --quick

test-threads: release-for-tests ## Run the gateway on four threads and its agents under ThreadSanitizer, with load and faults
	@tools/bootstrap build symbolizer
	@cmake --preset tsan --log-level=WARNING
	@cmake --build build/tsan --target dynamod-core
	@tests/e2e/threads/run

test-upgrade: release-for-tests ## Upgrade from the previous release under traffic, one part at a time (builds it once)
	@tools/bootstrap previous-release
	@tests/e2e/upgrade/run

# These files of tests/e2e/up have a target of their own, so that CI can run them beside the others.
SERVE_TESTS := bench_gpu_test.py engine_room_test.py front_door_test.py retraining_test.py serve_folders_test.py serve_test.py served_names_test.py warnings_test.py
test-up: release-for-tests ## Run `dynamod up` with unmodified kubectl: the quick start, and what people do next
	@tests/e2e/up/run $(addprefix --ignore=,$(SERVE_TESTS)) $(if $(SHORT),-m 'not costly')

test-serve: release-for-tests ## Start, retrain and restart with `dynamod serve` and `dynamod demo`, on the mock engine
	@tests/e2e/up/run $(SERVE_TESTS) $(if $(SHORT),-m 'not costly')

test-browser: release ## Drive the dashboard in headless Chromium, against `dynamod up` and `dynamod ui`
	@tools/bootstrap browser
	@tests/e2e/browser/run

test-kubernetes: release-for-tests ## Run the tests that need a real Kubernetes API server (Go 1.27 in PATH; faster with micromamba)
	@tests/e2e/kubernetes/run $(if $(SHORT),-m 'not costly and not lws_controller')

test-kubernetes-lws: release-for-tests ## Scale, update and take over multinode graphs with the real LeaderWorkerSet controller
	@tests/e2e/kubernetes/run -m lws_controller

test-cluster: image ## Install the Helm chart and the image on a real kubelet and containerd (needs root)
	@tools/bootstrap kubernetes
	@tests/e2e/cluster/run -k 'not weights_test or eight_cold_workers or follower'

test-cluster-weights: image ## Run every test of base weights on that kubelet; test-cluster runs two (needs root and Go 1.27)
	@tools/bootstrap kubernetes
	@DYNAMOD_CLUSTER_VARIANT=lws tests/e2e/cluster/run weights_test.py

test-cluster-ipv6: ## The same with pods and Services that have only IPv6 addresses
	@DYNAMOD_CLUSTER_VARIANT=ipv6 $(MAKE) test-cluster

test-cluster-users: ## The same with assigned user IDs and enforced owner references, as on OpenShift
	@DYNAMOD_CLUSTER_VARIANT=users $(MAKE) test-cluster

test-cluster-upgrade: image ## Upgrade the previous release's chart and image on that kubelet, under traffic (builds that release once)
	@tools/bootstrap kubernetes previous-release
	@DYNAMOD_CLUSTER_VARIANT=upgrade tests/e2e/cluster/run upgrade_test.py

test-multinode: image ## Run engines that span pods, with the LeaderWorkerSet controller on a real kubelet (needs root and Go 1.27)
	@tools/bootstrap kubernetes
	@DYNAMOD_CLUSTER_VARIANT=lws tests/e2e/cluster/run multinode_test.py

test-packages: dist ## Check the files of a release, and run the packages in minimal Debian roots (needs root, and micromamba in PATH)
	@tools/bootstrap package-tests
	@tests/e2e/packages/run

test-arm64: ## Write an image for amd64 and arm64, and load an adapter with its arm64 agent under qemu-user
	@$(MAKE) image ARM64=1 IMAGE_ARCHIVE=build/multi-platform-image.tar
	@tools/bootstrap emulator
	@tests/e2e/arm64/run

test-demo: package ## Run the demo with the real model from the packages (needs root, 6 GB of downloads, 8 GB of memory)
	@tools/bootstrap package-tests
	@tests/e2e/demo/run

test-sources: release-for-tests ## Fetch adapters from servers that others wrote, beside their official clients (Go 1.27, Node.js and npm in PATH)
	@tests/e2e/sources/run

test-gateway: release-for-tests ## Send the gateway aiperf's load and bad input, and stop and kill its workers
	@tests/e2e/gateway/run

test-dynamo: release-for-tests ## Release versions, fail workers and flood a gateway in front of Dynamo's real runtime and frontend
	@tests/e2e/dynamo/run

test-dynamo-short: release-for-tests ## Run the part of that which CI runs: a canary and updates with prefill and decode workers
	@tests/e2e/dynamo/run graphs_test.py -k 'disaggregated-kv and (canary or ten_updates or publishing)'

test-generations: release-for-tests ## Edit prefill and decode workers under traffic, with Kubernetes' own controllers (Go 1.27 in PATH)
	@tools/bootstrap previous-release
	@tests/e2e/dynamo/run -m real_controllers

test-dynamo-vllm: release-for-tests ## Change the context length of real dynamo.vllm workers under traffic (6 GB of packages, 12 GB of memory)
	@tests/e2e/dynamo/run -m real_engine

test-monitoring: release-for-tests ## Scrape the demo with Prometheus, test the alerts with promtool and Argo CD's health checks with Lua
	@tools/bootstrap monitoring
	@tests/e2e/monitoring/run

test-monitoring-go: release-for-tests ## Judge statuses with Flux's kstatus, and the chart's monitoring with its projects' schemas (Go 1.27 in PATH)
	@tools/bootstrap monitoring
	@tests/e2e/monitoring/run --go

test-traces: release-for-tests ## Send traces to a real OpenTelemetry collector, also from vLLM (Go 1.27 in PATH, 6 GB of packages)
	@tests/e2e/traces/run

test-trainers: release-for-tests ## Publish with TRL's client, and publish and retrain with PEFT on real vLLM (12 GB of packages; Go 1.27 in PATH)
	@tests/e2e/trainers/run

test-engines: release-for-tests ## Load adapters into vLLM, SGLang and a Dynamo worker on this machine's CPUs (9 GB of packages, 8 GB of memory)
	@tests/e2e/engines/run

test-engine-rules: configure-dev ## Check our table of engines against the code of each supported vLLM and SGLang (15 GB of packages)
	@tools/bootstrap kubernetes
	@cmake --build $(DEV) --target dynamod engine_rule_tables
	@DYNAMOD_BUILD=$(abspath $(DEV)) tests/engine_rules/run

SERVER := dynamod
test-clients: release-for-tests ## Run other projects' clients on our API server, or on SERVER=kubernetes (Go 1.27 in PATH)
	@tests/apiserver/conformance/run --server $(SERVER)

test-openapi: release-for-tests ## Send our API server what schemathesis makes of its own OpenAPI documents (ten minutes)
	@tests/apiserver/conformance/run --server $(SERVER) openapi/core openapi/groups

test-oracles: dev ## Compare our API server's kinds, patches and CEL with Kubernetes' and Google's own code (Go 1.27 in PATH)
	@tools/bootstrap kubernetes
	@$(PYTHON) tools/run-ctest $(DEV) --label-regex apiserver_oracle

test-streams: configure-dev ## Run kubectl logs, exec, attach, cp, port-forward and the Python client's stream on our API server
	@tools/bootstrap kubernetes
	@cmake --build $(DEV) --target streams_server
	@DYNAMOD_STREAMS_SERVER=$(abspath $(DEV))/tests/apiserver/streams/streams_server tests/apiserver/streams/run

test-kill: release-for-tests ## Kill our API server 200 times under writers and watchers (DYNAMOD_KILLS is another number)
	@DYNAMOD_KILLS=$${DYNAMOD_KILLS:-200} tests/apiserver/kill/run -s

test-differential: release-for-tests ## Send the same requests to a real Kubernetes API server and to ours (Go 1.27 in PATH)
	@tests/apiserver/differential/run

check-gcc: ## Check that GCC accepts the program's sources (SHORT=1: those changed since the previous release, as CI does)
	@tools/bootstrap build
	@cmake --preset gcc --log-level=WARNING
	@$(PYTHON) tools/check-gcc build/gcc $(SINCE)

test-gcc: ## Run the unit tests with GCC, which compiles the release, in place of Clang
	@$(MAKE) test PRESET=gcc SANITIZE=

test-standalone: ## Compile each source by itself, which finds the missing includes that unity groups hide
	@tools/bootstrap build
	@cmake --preset dev -B build/standalone -DDYNAMOD_UNITS=OFF --log-level=WARNING
	@cmake --build build/standalone -- -k 0

soak: release-for-tests ## Check weights, memory and descriptors for MINUTES (30) under traffic, edits and kills (SEED=1)
	@tests/soak/run --minutes $(or $(MINUTES),30) --seed $(or $(SEED),1)

fuzz: ## Search for inputs that break a parser: MINUTES (1) of CPU time for each fuzz target, or for those in TARGET="json patch"
	@tools/bootstrap build
	@cmake --preset fuzz --log-level=WARNING
	@cmake --build build/fuzz --target $(if $(TARGET),$(addprefix fuzz_,$(TARGET)),fuzz_programs)
	@tests/fuzz/run $$((60 * $(or $(MINUTES),1))) $(TARGET)

lint: ## Check the format, types and style of the C++, Python, shell and TypeScript files
	@tools/bootstrap lint
	@$(PYTHON) tools/lint $(SINCE)

format: ## Format the C++, Python and TypeScript files that lint checks
	@tools/bootstrap lint
	@$(PYTHON) tools/lint --format

docs: ## Build the manual as a site with search, in build/site (SERVE=1 serves it on 127.0.0.1:8001)
	@tools/bootstrap docs
	@$(PYTHON) tools/site/build $(if $(SERVE),--serve)

bench: release-for-tests ## Measure the operator against a real API server (micromamba or Go 1.27 in PATH; half an hour)
	@cmake --build $(RELEASE) --target bench_programs
	@bench/converge/run

bench-apiserver: release-for-tests ## Measure our API server beside kube-apiserver and etcd, its store beside SQLite (Go 1.27 in PATH)
	@cmake --build $(RELEASE) --target store_bench api_load
	@$(RELEASE)/bench/store_bench $(RELEASE)
	@bench/apiserver/run

bench-engines: release-for-tests ## Measure conversations on two real vLLM workers, beside vllm-router (6 GB of packages, 8 GB of memory; 15 minutes)
	@tools/bootstrap proxies
	@bench/conversations/run

bench-fetch: release-for-tests ## Measure how adapters come, beside curl, s5cmd, aws and hf (Go 1.27 in PATH for s5cmd; 25 GB of disk, 20 of memory; GIGABYTES=1 for less)
	@tools/bootstrap fetch
	@cmake --build $(RELEASE) --target assignment_bench
	@$(RELEASE)/bench/assignment_bench
	@bench/fetch/run --gigabytes $(or $(GIGABYTES),8)

bench-gateway: release-for-tests ## Measure the gateway and the agent beside nginx and vllm-router (over an hour; BASELINE=PROGRAM, PARTS=capacity)
	@tools/bootstrap proxies
	@cmake --build $(RELEASE) --target gpu_engine inference_load workload model_load slow_clock
	@bench/gateway/run --plot build/routers.svg $(if $(BASELINE),--baseline "$(BASELINE)") $(if $(PARTS),--parts $(PARTS))

bench-gpu: release ## Measure `dynamod serve` on this machine's GPU, beside bare vLLM (20 minutes, 64 GB of disk; MODEL=, PARTS=, BASELINE=PROGRAM)
	@bench/gpu/run --install $(if $(MODEL),--model "$(MODEL)") $(if $(BASELINE),--baseline "$(BASELINE)") $(if $(PARTS),--parts $(PARTS))

bench-placement: release-for-tests ## Measure the first token and misses on simulated workers, and 10,000 OnDemand models on kube-apiserver (micromamba or Go 1.27 in PATH; TRACES=DIR)
	@cmake --build $(RELEASE) --target ttft_sim model_load bare_client
	@bench/placement/run --plot build/placement.svg --first-token-plot build/first-token.svg $(if $(TRACES),--traces $(TRACES))

bench-folders: release-for-tests ## Measure the adapters of a folder beside declared ones, with 10,000 folders, how they are followed, and a start of `serve`
	@bench/folders/run

bench-rollout: release-for-tests ## Count the requests that fail in a rolling update on Dynamo's runtime, with and without the adapter gate
	@bench/rollout/run

bench-publishing: release-for-tests ## Measure a publishing call beside loads into real vLLM (6 GB of packages, 8 GB of memory; 10 minutes)
	@bench/publishing/run

clean: ## Remove what was built here (the cache folder of Kubernetes programs stays)
	@rm -rf build dist src/ui/web/node_modules

configure-dev:
	@tools/bootstrap build
	@cmake --preset $(PRESET) --log-level=WARNING

dev: configure-dev
	@cmake --build $(DEV)

release:
	@tools/bootstrap $(if $(filter dev,$(RELEASE_PRESET)),build,release)
	@cmake --preset $(RELEASE_PRESET) --log-level=WARNING
	@cmake --build $(RELEASE) --target $(if $(filter dev,$(RELEASE_PRESET)),dynamod-single,dynamod)

release-for-tests: release
	@tools/bootstrap kubernetes

image-root: release
	@tools/bootstrap image
	@packaging/image-root $(RELEASE)/src/cli/dynamod build/image-root

image-root-arm64:
	@tools/bootstrap release clang image
	@packaging/sysroot arm64 build/sysroot-arm64
	@cmake --preset arm64 --log-level=WARNING $(ARM64_CMAKE_FLAGS)
	@cmake --build build/arm64 --target dynamod
	@DYNAMOD_SYSROOT=build/sysroot-arm64 packaging/image-root build/arm64/src/cli/dynamod build/image-root-arm64

portable-root:
	@tools/conda-toolchain
	@$(WITH_CONDA) cmake --preset $(PORTABLE_PRESET) --log-level=WARNING
	@$(WITH_CONDA) cmake --build build/$(PORTABLE_PRESET) --target dynamod manuals
	@$(WITH_CONDA) python3 -B packaging/portable_root.py build/$(PORTABLE_PRESET) build/conda build/portable-root
