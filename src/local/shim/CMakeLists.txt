dynamod_layer(local/shim
  USES base
  LIBRARIES util  # openpty, before glibc 2.34
  SOURCES
    descendants.cc log_file.cc memory_group.cc mounts.cc pod_shim.cc process.cc protocol.cc session.cc supervisor.cc
  TESTS log_file_test.cc pod_shim_test.cc protocol_test.cc)
