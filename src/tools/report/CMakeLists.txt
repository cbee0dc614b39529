# `lissom report`: shows a database as one page of HTML.
lissom_library(report
  COLD disk_use.cc figures.cc history.cc history_section.cc html.cc key_axis.cc live_data.cc
    page_style.cc report.cc tree_section.cc verdict.cc writer_facts.cc
  DEPS lissom::db lissom::inspect lissom::open lissom::version lissom::filename lissom::table lissom::util lissom::text
    lissom::markup lissom::terminal absl::strings absl::str_format absl::time)
