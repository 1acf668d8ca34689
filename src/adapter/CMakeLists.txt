dynamod_layer(adapter
  USES base http lora
  LIBRARIES OpenSSL::Crypto LibArchive::LibArchive pugixml::pugixml
  SOURCES
    adapter_config.cc archive.cc aws_credentials.cc block_buffer.cc cache.cc cache_room.cc digest.cc disk.cc download.cc file_source.cc
    hf_source.cc http_source.cc inspect.cc judge.cc offered_digest.cc range_reader.cc s3_digest.cc s3_source.cc s3_xml.cc
    safetensors.cc sigv4.cc small_file.cc source.cc store.cc stream_count.cc web.cc
  TESTS
    adapter_config_test.cc archive_test.cc block_buffer_test.cc cache_test.cc judge_test.cc
    offered_digest_test.cc s3_digest_test.cc safetensors_test.cc sigv4_test.cc
    source_faults_test.cc sources_test.cc store_test.cc stream_count_test.cc
  TEST_USES testing)
