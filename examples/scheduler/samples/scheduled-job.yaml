apiVersion: jobs.example.com/v2
kind: ScheduledJob
metadata:
  name: report
spec:
  schedule: "*/5 * * * * *"
  overlap: Forbid
  history: { succeeded: 1 }
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - { name: main, image: "busybox:1.37", command: [date] }
