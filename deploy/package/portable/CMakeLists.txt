# The portable program: the same objects as lockmark, linked to run on an older glibc.
set(LOCKMARK_GLIBC 2.34 CACHE STRING "The oldest glibc that the portable packages must run on")

add_library(lm_old_glibc OBJECT EXCLUDE_FROM_ALL old_glibc.c)
target_link_options(lm_old_glibc INTERFACE
  LINKER:--wrap=epoll_pwait2,--wrap=pidfd_open,--wrap=pidfd_send_signal,--wrap=hypot)

add_executable(lockmark_portable EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/program/main.cpp)
# The loader applies an RPATH, unlike a RUNPATH, to the dependencies of bundled libraries too.
target_link_options(lockmark_portable PRIVATE LINKER:--disable-new-dtags)
# lld 14 still imports a symbol that --wrap has replaced, and with it the newer glibc.
if(LOCKMARK_lld AND NOT LOCKMARK_mold)
  target_link_options(lockmark_portable PRIVATE -fuse-ld=bfd)
endif()
target_link_libraries(lockmark_portable PRIVATE lm_cli lm_old_glibc)
set_target_properties(lockmark_portable PROPERTIES OUTPUT_NAME lockmark
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
  INSTALL_RPATH "\$ORIGIN/../lib/lockmark" BUILD_WITH_INSTALL_RPATH ON)
if(LOCKMARK_STATIC)
  add_dependencies(lockmark lockmark_portable)
endif()
