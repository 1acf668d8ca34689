dynamod_layer(local/up
  USES
    adapter base controllers/graph controllers/operator http install kinds kube kube/builtin kube/client kube/runtime
    local/apiserver local/apiserver/builtin
    local/apiserver/identity local/apiserver/registry local/apiserver/store local/bundle local/controllers local/demo
    local/manifests local/node local/runtimes local/shim protocol/lora ui
  LIBRARIES ${CMAKE_DL_LIBS}  # dlopen, before glibc 2.34
  SOURCES
    apiserver_folder.cc background.cc control_plane.cc demo_guide.cc demo_preparation.cc
    graph_answers.cc manifest_input.cc node_host.cc one_machine.cc operator_mirror.cc running_file.cc runtime_tools.cc
    device_choice.cc gpus.cc rendered_admission.cc served_kinds.cc
    directories.cc instance.cc instance_screen.cc launch.cc pod_network.cc remembered_flags.cc
  TESTS
    apiserver_folder_test.cc device_choice_test.cc gpus_test.cc graph_answers_test.cc running_file_test.cc
    served_kinds_test.cc pod_network_test.cc remembered_flags_test.cc
  TEST_USES testing)
