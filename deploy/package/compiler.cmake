# Checks the compiler's version, and provides its runtime library.
set(lm_oldest_gcc 16)
# conda-forge's cross compiler for arm64 is one release behind.
if(CMAKE_CROSSCOMPILING)
  set(lm_oldest_gcc 15)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS lm_oldest_gcc)
  message(FATAL_ERROR
    " lockmark needs GCC ${lm_oldest_gcc} or later, but ${CMAKE_CXX_COMPILER} is version"
    " ${CMAKE_CXX_COMPILER_VERSION}.\n"
    " Put a newer one first on PATH or set CXX, and delete ${CMAKE_BINARY_DIR}.\n"
    " See docs/install.md.")
endif()

# A compiler that is newer than the system's needs its own libstdc++ at run time. A copy is kept in
# lm_lib, where programs find it both in the build folder and after installation.
# lm_lib is Debian's multiarch folder. With lib/lockmark, CPack would add a call of ldconfig to the
# .deb.
cmake_path(SET lm_lib NORMALIZE lib/${CMAKE_LIBRARY_ARCHITECTURE}/lockmark)
set(lm_libstdcxx "")
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so
    OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${library} library)
  if(NOT library MATCHES "^/(usr/)?lib(64|/[^/]+-linux-gnu)?/[^/]+$")
    set(lm_libstdcxx ${PROJECT_BINARY_DIR}/${lm_lib}/libstdc++.so.6)
    set(CMAKE_BUILD_RPATH ${PROJECT_BINARY_DIR}/${lm_lib})
    file(MAKE_DIRECTORY ${CMAKE_BUILD_RPATH})
    # Replace the file, because running programs may have mapped it.
    execute_process(COMMAND ${CMAKE_STRIP} -o ${lm_libstdcxx}.new ${library}
      COMMAND_ERROR_IS_FATAL ANY)
    file(RENAME ${lm_libstdcxx}.new ${lm_libstdcxx})
  endif()
endif()
