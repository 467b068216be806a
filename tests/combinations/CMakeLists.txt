# python_test(NAME SCRIPT ARGUMENT LABEL): runs a class of a unittest script against lockmark.
function(python_test name script argument label)
  end_to_end_test(${name} SOURCES python_test.cpp
    DEFINES SCRIPT="tests/combinations/${script}" ARGUMENT="${argument}" LABELS ${label} LONG)
endfunction()

python_test(commands_test commands_test.py Commands smoke)
python_test(saved_results_test saved_results_test.py SavedResults server)
if(LOCKMARK_AGENTS)
  python_test(agent_commands_test commands_test.py AgentCommands smoke)
  python_test(some_pairs_test pairs_test.py SomePairs server)
  python_test(all_pairs_test pairs_test.py AllPairs extended)
  set_tests_properties(all_pairs_test PROPERTIES TIMEOUT 3000)
endif()
