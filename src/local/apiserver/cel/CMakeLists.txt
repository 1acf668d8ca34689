dynamod_layer(local/apiserver/cel
  USES base kube
  LIBRARIES re2::re2
  SOURCES
    cel.cc duration.cc escape.cc evaluator.cc field_check.cc functions.cc functions_conversion.cc functions_list.cc
    functions_optional.cc functions_quantity.cc functions_regex.cc functions_string.cc functions_time.cc lexer.cc
    parser.cc parser_calls.cc value.cc value_text.cc
  TESTS cel_test.cc conformance_test.cc)
