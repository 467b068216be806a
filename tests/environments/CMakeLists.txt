# The class Quick of each script is in `./check --servers`, and its class Extended in `--all`.
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
foreach(script IN LISTS scripts)
  cmake_path(GET script STEM name)
  set(common SOURCES ../combinations/python_test.cpp LONG
    DEFINES SCRIPT="tests/environments/${name}.py")
  end_to_end_test(${name} ${common} ARGUMENT="Quick" LABELS server)
  file(STRINGS ${script} extended REGEX "^class Extended")
  if(extended)
    end_to_end_test(extended_${name} ${common} ARGUMENT="Extended" LABELS extended)
  endif()
endforeach()
