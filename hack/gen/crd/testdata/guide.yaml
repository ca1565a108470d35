apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.example.com
spec:
  group: example.com
  scope: Namespaced
  names:
    kind: Backup
    listKind: BackupList
    plural: backups
    singular: backup
    shortNames:
      - bk
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A table that is backed up regularly.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: What is backed up, and where to.
              type: object
              properties:
                copies:
                  description: Copies that are kept.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 30
                  default: 7
                table:
                  description: Name of the table.
                  type: string
                  minLength: 1
                  maxLength: 63
                tell:
                  description: Recipients of notifications.
                  type: array
                  items:
                    type: string
                    format: email
                    maxLength: 254
                  maxItems: 8
                  x-kubernetes-list-type: set
                to:
                  description: Where to.
                  type: object
                  properties:
                    bucket:
                      description: Its name.
                      type: string
                      maxLength: 63
                    claimName:
                      description: Its name.
                      type: string
                      maxLength: 253
                    type:
                      description: "Which it is: Bucket, Volume."
                      type: string
                      enum:
                        - Bucket
                        - Volume
                  required:
                    - type
                  x-kubernetes-validations:
                    - rule: "!has(self.bucket) || self.type == 'Bucket'"
                      message: bucket goes only with type Bucket
                      fieldPath: .bucket
                    - rule: has(self.bucket) || !(self.type == 'Bucket')
                      message: type Bucket needs bucket
                      fieldPath: .bucket
                    - rule: "!has(self.claimName) || self.type == 'Volume'"
                      message: claimName goes only with type Volume
                      fieldPath: .claimName
                    - rule: has(self.claimName) || !(self.type == 'Volume')
                      message: type Volume needs claimName
                      fieldPath: .claimName
              required:
                - table
                - to
              x-kubernetes-validations:
                - rule: self.table == oldSelf.table
                  message: "table is immutable: make another Backup"
                  fieldPath: .table
            status:
              description: What was seen.
              type: object
              properties:
                conditions:
                  description: One per type.
                  type: array
                  items:
                    description: One observation.
                    type: object
                    properties:
                      lastTransitionTime:
                        description: When it last changed.
                        type: string
                        format: date-time
                      message:
                        description: Why, for people.
                        type: string
                        maxLength: 1024
                      reason:
                        description: Why, in one word.
                        type: string
                        maxLength: 63
                      status:
                        description: Whether it holds.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      type:
                        description: What is observed.
                        type: string
                        maxLength: 63
                    required:
                      - lastTransitionTime
                      - message
                      - reason
                      - status
                      - type
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                observedGeneration:
                  description: Generation of spec that this is about.
                  type: integer
                  format: int64
                  minimum: -1
                  maximum: 9007199254740991
              default:
                observedGeneration: -1
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Table
          type: string
          jsonPath: .spec.table
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
