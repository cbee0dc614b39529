name: Bug report
description: A wrong result, lost data, a crash, a hang or a build that fails.
body:
  - type: markdown
    attributes:
      value: >
        If data may be damaged, stop the program and copy the whole directory before you try anything else.
        For a vulnerability, follow SECURITY.md instead.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Give the whole text of any error.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can it be repeated?
      description: A short program or commands, with the options. For a failed test, the seed that it printed.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `lissom --version`, or the commit.
    validations:
      required: true
  - type: input
    id: system
    attributes:
      label: System
      description: Distribution, processor, compiler and file system.
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: >
        The end of the file `LOG` in the database's directory, and the output of `lissom verify`. For a cluster, the
        output of `LISSOM STATUS`. They can contain keys, so remove what is private.
      render: text
