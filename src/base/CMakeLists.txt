dynamod_layer(base
  LIBRARIES OpenSSL::Crypto spdlog::spdlog yaml-cpp prometheus-cpp::core
  SOURCES
    broadcast.cc interruptible.cc log.cc metrics.cc notifier.cc result.cc task_group.cc wait_for.cc with_timeout.cc
    document/go_number.cc document/json.cc document/json_encode.cc document/json_fields.cc document/json_order.cc
    document/manifest_text.cc
    document/yaml.cc document/yaml_encode.cc document/yaml_scalar.cc document/yaml_text.cc document/yaml_tree.cc
    task_scope.cc system/clock.cc system/env.cc system/faults.cc system/files.cc system/folders.cc system/offload.cc
    system/open_files.cc system/process_doors.cc system/process_signals.cc system/process_socket.cc
    system/processes.cc text/hash.cc text/text.cc text/text_pool.cc text/timestamp.cc text/url.cc text/utf8.cc
    memory/allocator.cc system/cores.cc system/loop_thread.cc text/base64url.cc text/duration.cc system/descriptors.cc
    metric_text.cc text/host_names.cc log_writer.cc document/protobuf_wire.cc text/retry_after.cc text/http_date.cc
  TESTS
    broadcast_test.cc log_test.cc mailbox_test.cc metrics_test.cc rare_test.cc task_group_test.cc with_timeout_test.cc
    document/go_number_test.cc document/json_fields_test.cc document/json_order_test.cc document/json_test.cc
    document/yaml_test.cc system/clock_test.cc system/env_test.cc system/faults_test.cc system/files_test.cc
    task_scope_test.cc system/folders_test.cc system/offload_test.cc system/process_doors_test.cc system/processes_test.cc
    text/hash_test.cc text/text_test.cc text/timestamp_test.cc text/url_test.cc text/utf8_test.cc
    system/cores_test.cc system/loop_thread_test.cc lru_map_test.cc single_flight_test.cc system/descriptors_test.cc
    async_mutex_test.cc text/host_names_test.cc log_writer_test.cc text/http_date_test.cc
  TEST_USES testing)

# A program that links to this uses jemalloc. A sanitizer brings its own allocator.
add_library(dynamod_allocator INTERFACE)
if(NOT DYNAMOD_SANITIZE)
  target_sources(dynamod_allocator INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/memory/allocator_settings.cc)
  target_link_libraries(dynamod_allocator INTERFACE jemalloc::jemalloc)
endif()
