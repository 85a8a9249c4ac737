conclave_test(
  NAME unit_api_query
  LABEL unit
  SOURCES blocking_query_test.cc filter_expression_test.cc filter_test.cc options_test.cc
          routing_test.cc
  DEPS api_query)
