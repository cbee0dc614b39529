# The tasks of an operator, with real servers and the commands of the manual (lib.sh).
function(lissom_task_test name)
  add_test(NAME cluster/tasks/${name}
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/${name}.sh $<TARGET_FILE:lissomd>)
  set_tests_properties(cluster/tasks/${name} PROPERTIES LABELS threads TIMEOUT 300)
endfunction()

lissom_task_test(addresses)
lissom_task_test(backup)
lissom_task_test(certificates)
lissom_task_test(clients)
lissom_task_test(spares)
lissom_task_test(stop)
lissom_task_test(sweep)
lissom_task_test(upgrade)
lissom_task_test(users)
lissom_task_test(start)
lissom_task_test(watch)
lissom_task_test(tls)
