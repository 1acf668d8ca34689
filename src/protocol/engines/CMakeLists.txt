dynamod_layer(protocol/engines
  USES base protocol/placement
  SOURCES command_edit.cc command_line.cc engine_environment.cc engine_options.cc engine_slots.cc engine_traits.cc
    engine_version.cc route_rules.cc shell_words.cc startup_rules.cc watch_rules.cc words.cc
    adapter_modules.cc base_models.cc cpu_lora.cc dynamo_namespace.cc dynamo_runtime.cc hub_cache.cc
    kv_cache.cc slot_edit.cc slot_memory.cc slot_rules.cc slot_settings.cc slot_sizing.cc
  TESTS hub_cache_test.cc cpu_lora_test.cc slot_settings_test.cc slot_sizing_test.cc
    command_line_test.cc engine_environment_test.cc engine_slots_test.cc engine_traits_test.cc watch_rules_test.cc
    startup_rules_test.cc)
