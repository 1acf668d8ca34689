dynamod_layer(ui/diagnosis
  USES adapter base http install kinds kinds/worker kube kube/client protocol/engines protocol/lora protocol/weights protocol/worker ui ui/view
  LIBRARIES LibArchive::LibArchive OpenSSL::Crypto re2::re2
  SOURCES
    report.cc cluster_reader.cc installation.cc redactor.cc
    why/base_model.cc why/chain.cc why/facts.cc why/graph_update.cc why/idle_workers.cc why/pods.cc why/remedies.cc why/scene.cc why/source_remedies.cc
    why/status_message.cc why/version.cc why/weights.cc why/workload.cc
    doctor/checks.cc doctor/facts.cc doctor/permissions.cc doctor/platform.cc doctor/slot_check.cc doctor/webhooks.cc
    bundle/bundle.cc bundle/collect.cc
  TESTS redactor_test.cc why/chain_test.cc why/graph_update_test.cc why/weights_test.cc doctor/checks_test.cc doctor/platform_test.cc
    doctor/slot_check_test.cc bundle/bundle_test.cc)
