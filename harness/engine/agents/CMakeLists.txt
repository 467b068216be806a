if(NOT LOCKMARK_AGENTS)
  return()
endif()
# gRPC's own pkg-config file names every library that it uses itself.
foreach(library IN ITEMS grpc++ grpc gpr protobuf absl_synchronization)
  find_library(LOCKMARK_LIB_${library} ${library} REQUIRED)
  list(APPEND grpc ${LOCKMARK_LIB_${library}})
endforeach()
find_program(PROTOC protoc REQUIRED)
find_program(GRPC_PLUGIN grpc_cpp_plugin REQUIRED)

# Generated code is compiled by itself, without the project's warnings.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(generated_files ${generated}/agents.pb.cc ${generated}/agents.pb.h
  ${generated}/agents.grpc.pb.cc ${generated}/agents.grpc.pb.h)
add_custom_command(OUTPUT ${generated_files}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND ${PROTOC} --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated}
    --grpc_out=${generated} --plugin=protoc-gen-grpc=${GRPC_PLUGIN} agents.proto
  DEPENDS agents.proto VERBATIM)
add_library(lm_agents_wire STATIC ${generated_files})
# Events travel in packed bytes, so the messages need little optimization.
target_compile_options(lm_agents_wire PRIVATE -Og -Wno-cpp)
target_include_directories(lm_agents_wire SYSTEM PUBLIC ${generated})
target_link_libraries(lm_agents_wire PUBLIC ${grpc} Threads::Threads)

lockmark_library(lm_agent_files OPTIMIZE Og
  SOURCES run_inputs.cpp
  USES lm_base lm_config fmt::fmt)
lockmark_fuzz(run_inputs_fuzz SOURCES run_inputs_fuzz.cpp FUZZES lm_agent_files)

lockmark_library(lm_agents OPTIMIZE O2
  SOURCES wire/event_codec.cpp far_member.cpp host_clock.cpp local_check.cpp
  COLD_SOURCES agent.cpp agent_inputs.cpp agent_link.cpp agent_run.cpp agent_worker_pool.cpp
    assignment_writer.cpp coordinator.cpp coordinator_line.cpp file_store.cpp
    wire/findings_codec.cpp invitation.cpp locality.cpp merge_parts.cpp part.cpp
    relay.cpp
  USES lm_agents_wire lm_agent_files lm_proxy lm_participants lm_base lm_tls fmt::fmt)
lockmark_test(agents_unit_test
  SOURCES wire/event_codec_test.cpp fleet_test.cpp host_clock_test.cpp invitation_test.cpp
    merging_test.cpp overlaps_test.cpp relay_test.cpp sent_files_test.cpp wire/wire_test.cpp
  USES lm_agents lm_workloads lm_memory LABELS unit)
lockmark_benchmark(agents_bench SOURCES agents_bench.cpp USES lm_agents lm_workloads lm_memory)
