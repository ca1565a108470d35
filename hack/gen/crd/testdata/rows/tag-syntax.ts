/**
 * @crd {group:"rows.example.com",kind:'TagSyntax',version:"v1",plural:"tagsyntaxes",singular:"tagsyntax",scope:"Namespaced", served:false, storage:false,}
 * @printcolumns [{name:"A", jsonPath: ".spec.a", priority:1, description:'It\'s A'}]
 * @remarks Prose: is not: parsed.
 */
export interface Json5 {
  readonly spec: Spec;
}

/**
 * @crd {group: rows.example.com, kind: TagSyntax, version: v2, plural: tagsyntaxes, singular: tagsyntax, scope: Namespaced}
 * @printcolumns [{name: "App", jsonPath: '.metadata.labels.example\.com/app'}]
 */
export interface Yaml {
  readonly spec: Spec;
}

export interface Spec {
  readonly a?: boolean;
}
