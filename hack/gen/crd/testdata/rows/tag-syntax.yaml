apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tagsyntaxes.rows.example.com
spec:
  group: rows.example.com
  scope: Namespaced
  names:
    kind: TagSyntax
    listKind: TagSyntaxList
    plural: tagsyntaxes
    singular: tagsyntax
  conversion:
    strategy: None
  versions:
    - name: v2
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
                a:
                  type: boolean
      additionalPrinterColumns:
        - name: App
          type: string
          jsonPath: .metadata.labels.example\.com/app
    - name: v1
      served: false
      storage: false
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
                a:
                  type: boolean
      additionalPrinterColumns:
        - name: A
          type: string
          priority: 1
          description: It's A
          jsonPath: .spec.a
