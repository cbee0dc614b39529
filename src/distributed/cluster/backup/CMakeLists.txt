lissom_library(cluster_backup
  COLD backup_coordinator.cc backup_part.cc backup_request.cc backup_writer.cc
  DEPS lissom::cluster_store lissom::cluster_wire lissom::db)
