# The front door. Each target installs what it needs from Debian's packages first and says so.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help run run-kubernetes test test-up test-sources test-engines test-kubernetes test-clients test-openapi test-differential test-kill test-streams fuzz lint format bench bench-apiserver bench-fetch clean configure-dev release
MAKEFLAGS += --no-print-directory

PYTHON := /usr/bin/python3
DEV := build/dev
RELEASE := build/release
RUN_FLAGS :=
ENGINE := mock

help: ## Show this list
	@sed -n 's/^\([a-z-]*\):.*## /  make \1\t/p' $(MAKEFILE_LIST) | expand -t 24

RUN_mock = $(RELEASE)/src/cli/dynamod up --data-dir build/up --gpus 4 --image-map examples/mock/images.yaml \
	  --filename examples/mock/store.yaml --filename examples/quickstart $(RUN_FLAGS)
RUN_dynamo = $(PYTHON) tools/run-page dynamo $(RUN_FLAGS)
RUN_mocker = $(PYTHON) tools/run-page mocker $(RUN_FLAGS)
RUN_vllm = $(PYTHON) tools/run-page vllm $(RUN_FLAGS)
RUN_plain-vllm = $(PYTHON) tools/run-page plain-vllm $(RUN_FLAGS)

run: release ## Build dynamod and run the quick start on this machine (ENGINE=dynamo, vllm, plain-vllm or mocker: with a real runtime)
	@$(or $(RUN_$(ENGINE)),$(error ENGINE=$(ENGINE) is not known: it is mock, dynamo, vllm, plain-vllm or mocker))

run-kubernetes: release ## The same on a real Kubernetes API server, with Dynamo's own workers (Go 1.26 in PATH)
	@$(PYTHON) tools/run

test: configure-dev ## Build for tests (ASan, UBSan) and run those that need no cluster
	@cmake --build $(DEV)
	@ctest --test-dir $(DEV) --output-on-failure --no-tests=error --parallel 2

test-up: release ## Run `dynamod up` with unmodified kubectl: the quick start, and what people do next
	@tests/up/run

test-kubernetes: release ## Run the tests that need a real Kubernetes API server (Go 1.26 in PATH)
	@$(PYTHON) tests/e2e/run

test-sources: release ## Fetch adapters from two S3 servers and a hub, beside botocore and huggingface_hub (Go 1.26 in PATH)
	@tests/sources/run

test-engines: release ## Load adapters into vLLM, SGLang and a Dynamo worker on this machine's CPUs (6.5 GB of packages, 8 GB of memory)
	@tests/engines/run

SERVER := dynamod
test-clients: release ## Run other projects' clients on our API server, or on SERVER=kubernetes (Go 1.26 in PATH)
	@$(PYTHON) tests/conformance/run --server $(SERVER)

test-openapi: release ## Send our API server what schemathesis makes of its own OpenAPI documents (ten minutes)
	@$(PYTHON) tests/conformance/run --server $(SERVER) openapi/core openapi/groups

test-streams: configure-dev ## Run kubectl logs, exec, attach, cp, port-forward and the Python client's stream on our API server
	@cmake --build $(DEV) --target streams_server
	@tests/streams/run

test-kill: release ## Kill our API server 200 times under writers and watchers (DYNAMOD_KILLS is another number)
	@DYNAMOD_KILLS=$${DYNAMOD_KILLS:-200} tests/kill/run -s

test-differential: release ## Send the same requests to a real Kubernetes API server and to ours (Go 1.26 in PATH)
	@$(PYTHON) tests/differential/run

MINUTES := 1
fuzz: ## Search for inputs that break a parser: MINUTES (1) for each fuzz target, or for TARGET=patch alone
	@tools/bootstrap build
	@cmake --preset fuzz --log-level=WARNING
	@cmake --build build/fuzz --target $(if $(TARGET),fuzz_$(TARGET),fuzz_programs)
	@tests/fuzz/run $$((60 * $(MINUTES))) $(TARGET)

lint: ## Check format and run clang-tidy on what changed since it was last found clean
	@tools/bootstrap lint
	@$(PYTHON) tools/lint

format: ## Format every C++ source
	@tools/bootstrap lint
	@find src tests bench -name '*.h' -o -name '*.cc' | xargs -r clang-format-19 -i

bench: release ## Measure the operator against a real API server (Go 1.26 in PATH; half an hour)
	@cmake --build $(RELEASE) --target bench_programs
	@$(PYTHON) bench/converge

bench-apiserver: release ## Measure our API server beside kube-apiserver and etcd, its store beside SQLite (Go 1.26 in PATH)
	@cmake --build $(RELEASE) --target store_bench api_load
	@$(RELEASE)/bench/store_bench $(RELEASE)
	@$(PYTHON) bench/apiserver

bench-fetch: release ## Measure how adapters come, beside curl, s5cmd, aws and hf (25 GB of disk, 20 of memory; GIGABYTES=1 for less)
	@tools/bootstrap fetch
	@$(PYTHON) bench/fetch --gigabytes $(or $(GIGABYTES),8)

clean: ## Remove what was built here (the cache folder of Kubernetes programs stays)
	@rm -rf build

configure-dev:
	@tools/bootstrap build
	@cmake --preset dev --log-level=WARNING

release:
	@tools/bootstrap kubernetes
	@cmake --preset release --log-level=WARNING
	@cmake --build $(RELEASE) --target dynamod
