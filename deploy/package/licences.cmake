# Installs the licenses of the portable component's libraries, one file per Debian source package.
# Reads `root`, `architecture` and `packages` (the packages that are compiled into the program).
file(GLOB bundled RELATIVE ${root}/lib/lockmark ${root}/lib/lockmark/*.so.*)
list(TRANSFORM bundled PREPEND */${architecture}/)
execute_process(COMMAND dpkg-query -S ${bundled} COMMAND cut -d: -f1 OUTPUT_VARIABLE owners
  COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" owners "${owners}")
execute_process(COMMAND dpkg-query -W [[-f=${Package} ${source:Package}\n]] ${packages} ${owners}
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
