# Each script's class Quick is in `./check --servers`, and its class Extended in `--extended`.
set(with_included_clients agents_secrets_test effective_settings_test oracle_mysql_test
  passwords_test)
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
foreach(script IN LISTS scripts)
  cmake_path(GET script STEM name)
  python_test(${name} ${script} Quick LABELS server)
  file(STRINGS ${script} extended REGEX "^class Extended")
  if(name IN_LIST with_included_clients)
    python_test(extended_${name} ${script} Extended LABELS interop)
  elseif(extended)
    python_test(extended_${name} ${script} Extended LABELS extended)
  endif()
endforeach()
