dynamod_layer(cli
  USES
    adapter agent agent/engine base controllers/operator http install kinds kube kube/client kube/runtime local/mock
    local/node local/shim local/up protocol/engines protocol/inference protocol/lora protocol/placement ui gateway
    agent/auth
    ui/overview
    ui/diagnosis
    ui/rollout
    ui/view ui/dashboard ui/web
  LIBRARIES CLI11::CLI11
  SOURCES
    ask_command.cc cluster_session.cc command_help.cc inject_command.cc manifests_command.cc operator_command.cc
    operator_options.cc uninstall_command.cc adapters/adapter_world.cc adapters/agent_command.cc
    adapters/agent_checks.cc adapters/agent_handler.cc adapters/agent_keys.cc
    adapters/adapter_argument.cc
    adapters/agent_auth.cc adapters/agent_cluster.cc
    adapters/agent_options.cc adapters/cache_add.cc adapters/cache_command.cc adapters/check_command.cc
    adapters/push_command.cc adapters/store_transport.cc adapters/cluster_secrets.cc
    gateway_command.cc gateway_options.cc dashboard_command.cc plugin/ui_command.cc
    machine/apiserver_command.cc machine/apiserver_options.cc machine/demo_command.cc machine/envtest_command.cc
    machine/mock_frontend_command.cc machine/node_command.cc machine/runtime_command.cc machine/status_command.cc
    machine/running_directories.cc machine/up_options.cc
    plugin/command.cc plugin/commands.cc plugin/plugin.cc plugin/session.cc
    plugin/rollout_commands.cc
    ask_client.cc plugin/ask_command.cc plugin/command_line.cc plugin/completion.cc
    plugin/add_command.cc plugin/overview_commands.cc plugin/quit_key.cc
    plugin/diagnosis_commands.cc
  TESTS
    command_help_test.cc manifests_command_test.cc operator_options_test.cc adapters/adapter_world_test.cc
    adapters/agent_keys_test.cc plugin/command_line_test.cc
    machine/apiserver_options_test.cc machine/envtest_command_test.cc
  TEST_USES testing)

# The one binary.
add_executable(dynamod main.cc)
target_link_libraries(dynamod PRIVATE dynamod_cli)
target_precompile_headers(dynamod REUSE_FROM dynamod_pch)
