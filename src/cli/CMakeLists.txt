dynamod_layer(cli
  USES
    base http lora kube client runtime kinds worker adapter engine agent controllers/model controllers/graph controllers/builtin
    apiserver apiserver/registry apiserver/store apiserver/identity
    shim node install ui local/bundle local/demo local/mock local/runtimes
  LIBRARIES CLI11::CLI11
  SOURCES
    adapter_world.cc agent_command.cc agent_options.cc cache_add.cc cache_command.cc check_command.cc check_report.cc
    apiserver_command.cc apiserver_folder.cc apiserver_options.cc apply_manifests.cc background.cc control_plane.cc envtest_command.cc graph_answers.cc
    manifest_files.cc manifests.cc manifests_command.cc manifests_rbac.cc node_command.cc node_host.cc object_state.cc object_watch.cc one_machine.cc operator_command.cc
    operator_clients.cc operator_controllers.cc operator_mirror.cc operator_options.cc operator_servers.cc process_doors.cc running_file.cc served_kinds.cc status_command.cc
    table_text.cc tables.cc up_command.cc up_options.cc up_view.cc version.cc view_text.cc
    demo_command.cc demo_guide.cc demo_preparation.cc runtime_command.cc runtime_tools.cc
    ask_command.cc mock_frontend_command.cc cluster_session.cc command_help.cc console.cc inject_command.cc uninstall_command.cc
  TESTS adapter_world_test.cc check_report_test.cc apiserver_folder_test.cc apiserver_options_test.cc envtest_command_test.cc graph_answers_test.cc manifest_files_test.cc manifests_command_test.cc manifests_test.cc
    object_state_test.cc operator_clients_test.cc operator_options_test.cc process_doors_test.cc running_file_test.cc served_kinds_test.cc table_text_test.cc view_text_test.cc
    command_help_test.cc
  TEST_USES testing)
target_compile_definitions(dynamod_cli PRIVATE DYNAMOD_VERSION="${PROJECT_VERSION}")

# The one binary.
add_executable(dynamod main.cc)
target_link_libraries(dynamod PRIVATE dynamod_cli)
target_precompile_headers(dynamod REUSE_FROM dynamod_pch)
