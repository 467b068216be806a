# Installs the licenses of the portable component's libraries, one file per Debian source package.
# Reads `root`, `architecture` and `packages` (the packages that are compiled into the program).
file(GLOB bundled RELATIVE ${root}/lib/lockmark ${root}/lib/lockmark/*.so.*)
# One search for all libraries is much faster than a search for each.
execute_process(COMMAND dpkg-query -S */${architecture}/lib*.so.* OUTPUT_VARIABLE index
  COMMAND_ERROR_IS_FATAL ANY)
foreach(library IN LISTS bundled)
  string(REGEX REPLACE "[.+]" "[\\0]" pattern "/${architecture}/${library}")
  if(NOT "\n${index}" MATCHES "\n([a-z0-9.+-]+)[:,][^\n]*${pattern}\n")
    message(FATAL_ERROR "Cannot find the license of ${library}: no Debian package owns the file")
  endif()
  list(APPEND packages ${CMAKE_MATCH_1})
endforeach()
execute_process(COMMAND dpkg-query -W [[-f=${Package} ${source:Package}\n]] ${packages}
  OUTPUT_VARIABLE rows OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" rows "${rows}")
set(to ${root}/share/doc/lockmark/licences)
file(MAKE_DIRECTORY ${to})
foreach(row IN LISTS rows)
  separate_arguments(row)
  list(POP_FRONT row package source_package)
  file(REAL_PATH /usr/share/doc/${package}/copyright from)
  file(COPY_FILE ${from} ${to}/${source_package})
endforeach()
