dynamod_layer(adapter
  USES base http protocol/engines protocol/lora protocol/placement protocol/weights
  LIBRARIES OpenSSL::Crypto LibArchive::LibArchive pugixml::pugixml ZLIB::ZLIB isal::isal
  SOURCES
    copies/copy_rules.cc copies/file_server.cc copies/model_record.cc copies/peer_api.cc copies/peer_source.cc
    copies/record_files.cc store_copies.cc local_files.cc cache/cache_eviction.cc cache/copy_use.cc cache/retention.cc cache/scratch_cache.cc cache/room_request.cc
    weights/file_choice.cc weights/model_listing.cc weights/model_transfer.cc weights/shard_index.cc weights/model_store.cc
    source_access.cc weights/model_failure.cc weights/further_files.cc weights/model_check.cc weights/model_volume.cc
    listing.cc store_listing.cc
    store_revisions.cc cache/private_content.cc cache/sharing.cc secrets/secret_cache.cc secrets/source_pool.cc
    secrets/source_secret.cc secrets/source_setup.cc
    revision.cc store.cc cache/cache.cc cache/cache_room.cc cache/digest.cc cache/disk.cc cache/disk_space.cc
    download/archive.cc download/archive_layout.cc download/block_buffer.cc download/download.cc
    download/archive_signs.cc download/file_limits.cc download/layers.cc
    download/outline.cc download/range_reader.cc download/small_file.cc download/part_layout.cc download/stream_count.cc
    sources/aws/aws_config.cc sources/aws/aws_credentials.cc sources/aws/aws_endpoints.cc sources/aws/config_file.cc
    sources/aws/credential_fetcher.cc sources/aws/credential_plan.cc sources/aws/s3_digest.cc
    sources/aws/s3_source.cc sources/aws/s3_xml.cc sources/aws/sigv4.cc sources/expand_path.cc
    sources/file_source.cc sources/hf_source.cc sources/http_source.cc sources/hub_access.cc
    sources/crc.cc sources/hub_config.cc sources/hub_layout.cc sources/quoted_secrets.cc
    sources/offered_digest.cc sources/rate_limit.cc sources/server_text.cc sources/source.cc sources/web.cc
    sources/address_range.cc sources/confined_tree.cc sources/source_guard.cc
    verify/adapter_config.cc verify/architectures.cc verify/engine_rules.cc verify/findings.cc verify/inspect.cc
    verify/inspector.cc verify/judge.cc verify/lora_options.cc verify/module_match.cc verify/module_rules.cc
    download/fetch_template.cc verify/base_match.cc verify/chat_template.cc verify/template_files.cc
    verify/python_json.cc verify/safetensors.cc verify/tensor_names.cc verify/weight_scan.cc
    verify/base_name.cc verify/module_support.cc
    verify/quantized_cache.cc verify/slot_model.cc verify/slot_use.cc
    sources/oci/challenge.cc sources/oci/docker_config.cc sources/oci/manifest.cc sources/oci/oci_source.cc
    sources/oci/push.cc sources/oci/registry_client.cc sources/oci/registry_host.cc sources/oci/registry_logins.cc
    signature/bundle.cc signature/fetch_signature.cc signature/signer.cc verify/integrity.cc
    sources/cloud/azure_identity.cc sources/cloud/google_credentials.cc sources/cloud/google_identity.cc
    sources/cloud/token_cache.cc sources/cloud/token_client.cc sources/cloud/azure_account.cc
    sources/cloud/azure_source.cc sources/cloud/cloud_listings.cc sources/cloud/cloud_source.cc
    sources/cloud/gcs_source.cc sources/cloud/gzip_body.cc sources/object_store_source.cc
  TESTS
    weights/file_choice_test.cc weights/model_store_test.cc weights/transfer_states_test.cc
    copies/model_record_test.cc copies/peers_test.cc store_copies_test.cc
    signature/fetch_signature_test.cc verify/integrity_test.cc
    sources/quoted_secrets_test.cc
    sources/address_range_test.cc sources/confined_tree_test.cc sources/source_guard_test.cc secrets/source_setup_test.cc
    cache/sharing_test.cc download/archive_signs_test.cc download/layers_test.cc
    listing_test.cc revision_test.cc store_test.cc cache/cache_test.cc cache/disk_space_test.cc download/archive_layout_test.cc
    download/archive_test.cc download/block_buffer_test.cc download/part_layout_test.cc download/stream_count_test.cc
    sources/oci/oci_parsers_test.cc sources/oci/oci_source_test.cc
    sources/aws/aws_credentials_test.cc sources/aws/aws_endpoints_test.cc sources/aws/config_file_test.cc
    sources/aws/credential_plan_test.cc sources/aws/s3_digest_test.cc sources/aws/s3_source_test.cc
    sources/aws/sigv4_test.cc sources/hf_source_test.cc sources/offered_digest_test.cc sources/source_faults_test.cc
    sources/sources_test.cc verify/adapter_config_test.cc verify/engine_verdicts_test.cc verify/inspector_test.cc
    verify/chat_template_test.cc store_warnings_test.cc verify/judge_test.cc verify/lora_options_test.cc verify/python_json_test.cc verify/safetensors_test.cc
    verify/base_name_test.cc local_files_test.cc cache/retention_test.cc
    verify/slot_use_test.cc sources/cloud/cloud_identity_test.cc sources/cloud/cloud_source_test.cc
    secrets/source_secret_test.cc store_secrets_test.cc store_terms_test.cc store_cloud_secrets_test.cc
  TEST_USES testing)
