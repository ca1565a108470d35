apiVersion: jobs.example.com/v1
kind: CalendarEntry
metadata:
  name: report
spec:
  text: The report runs every five seconds.
  secretName: calendar
