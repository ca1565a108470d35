apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kepts.rows.example.com
spec:
  group: rows.example.com
  scope: Namespaced
  names:
    kind: Kept
    listKind: KeptList
    plural: kepts
    singular: kept
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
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
              type: object
              properties:
                base:
                  type: object
                  properties:
                    a:
                      type: boolean
                  required:
                    - a
                  maxProperties: 2
                  nullable: true
                  x-kubernetes-validations:
                    - rule: self.a == oldSelf.a
                      message: a is immutable
                      fieldPath: .a
                derived:
                  type: object
                  properties:
                    a:
                      type: boolean
                    b:
                      type: boolean
                  required:
                    - a
                    - b
                  maxProperties: 2
                  x-kubernetes-validations:
                    - rule: self.a == oldSelf.a
                      message: a is immutable
                      fieldPath: .a
                    - rule: self.b == oldSelf.b
                      message: b is immutable
                      fieldPath: .b
                joined:
                  type: object
                  properties:
                    a:
                      type: boolean
                    b:
                      type: boolean
                  required:
                    - a
                  maxProperties: 2
                  x-kubernetes-validations:
                    - rule: self.a == oldSelf.a
                      message: a is immutable
                      fieldPath: .a
                variant:
                  type: object
                  properties:
                    a:
                      type: boolean
                    type:
                      description: "Which it is: One, Two."
                      type: string
                      enum:
                        - One
                        - Two
                  required:
                    - a
                    - type
                  x-kubernetes-validations:
                    - rule: self.a == oldSelf.a
                      message: a is immutable
                      fieldPath: .a
                  maxProperties: 2
                word:
                  type: string
                  minLength: 2
                  maxLength: 5
                  nullable: true
                  default: abc
