dynamod_layer(cli
  USES
    adapter agent agent/engine base controllers/graph controllers/model controllers/operator http install kinds kube kube/client kube/runtime
    local/mock local/node local/shim local/up protocol/engines protocol/inference protocol/lora protocol/placement protocol/telemetry ui gateway
    gateway/tenants
    agent/auth
    ui/overview
    ui/diagnosis
    ui/keys ui/rollout kinds/worker local/apiserver/store
    ui/view ui/dashboard ui/web
    cli/adapters cli/framework cli/services local/demo local/runtimes local/serve
  SOURCES
    help_groups.cc inject_command.cc manifests_command.cc uninstall_command.cc plugin/ui_command.cc
    machine/apiserver_command.cc machine/apiserver_options.cc machine/demo_command.cc machine/envtest_command.cc
    machine/mock_frontend_command.cc machine/node_command.cc machine/runtime_command.cc machine/status_command.cc
    machine/log_sources.cc machine/logs_command.cc machine/instance_commands.cc machine/up_steps.cc machine/up_options.cc
    machine/start_narrator.cc plugin/demo_advice.cc plugin/status_extras.cc serve/request_metrics.cc
    plugin/commands.cc plugin/plugin.cc plugin/session.cc
    plugin/key_commands.cc plugin/rollout_commands.cc plugin/slots_command.cc
    ask_client.cc plugin/ask_command.cc plugin/typed_prompt.cc plugin/cluster_names.cc plugin/session_flags.cc
    plugin/add_command.cc plugin/apply_command.cc plugin/model_follower.cc plugin/namespace_workers.cc plugin/overview_commands.cc plugin/quit_key.cc
    plugin/diagnosis_commands.cc plugin/source_argument.cc
    serve/adapter_checker.cc serve/answer_warnings.cc serve/base_model.cc serve/running_engine.cc serve/serve_command.cc serve/serve_directory.cc
    serve/between_saves.cc serve/checkpoint_follower.cc serve/serve_guide.cc serve/served_models.cc serve/serve_preparation.cc
    serve/adapter_intake.cc serve/serve_memory.cc
    serve/start_check.cc serve/room_raiser.cc serve/source_survey.cc
  TESTS
    gateway_flags_test.cc manifests_command_test.cc plugin/namespace_workers_test.cc plugin/plugin_test.cc
    machine/apiserver_options_test.cc machine/envtest_command_test.cc serve/request_metrics_test.cc
  TEST_USES testing)

# The one binary.
add_executable(dynamod main.cc)
target_link_libraries(dynamod PRIVATE dynamod_allocator dynamod_cli)
target_precompile_headers(dynamod REUSE_FROM dynamod_pch)
