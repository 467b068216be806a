find_path(LOCKMARK_MUSTACHE kainjow/mustache.hpp REQUIRED)
lockmark_library(lm_templates OPTIMIZE Og
  SOURCES fill.cpp USES fmt::fmt nlohmann_json::nlohmann_json)
lockmark_test(templates_test SOURCES fill_test.cpp USES lm_templates LABELS unit)

set(lm_embed ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake CACHE INTERNAL "")

# lockmark_templates(LIBRARY NAMESPACE [SUBFOLDER] [FILES more...]): the *.mustache of the folder as
# NAMESPACE::templates (see fill.hpp), compiled into the library.
function(lockmark_templates library namespace)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" FILES)
  string(MAKE_C_IDENTIFIER "${arg_UNPARSED_ARGUMENTS}templates" name)
  set(output ${CMAKE_CURRENT_BINARY_DIR}/generated/${name}.cpp)
  string(JOIN / folder ${CMAKE_CURRENT_SOURCE_DIR} ${arg_UNPARSED_ARGUMENTS})
  file(GLOB texts CONFIGURE_DEPENDS ${folder}/*.mustache ${folder}/*.css)
  list(APPEND texts ${arg_FILES})
  add_custom_command(
    OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} "-DFILES=${texts}" -DNAMESPACE=${namespace}
      -DOUTPUT=${output} -P ${lm_embed}
    DEPENDS ${lm_embed} ${texts} VERBATIM)
  lockmark_generated(${library} ${name} ${output})
  target_link_libraries(${library} PUBLIC lm_templates)
endfunction()
