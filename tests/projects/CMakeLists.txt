foreach(language IN ITEMS python java go node)
  python_test(${language}_project_test ${language}_project_test.py LABELS interop)
endforeach()
