// Runs the defaulting and validation of Knative Serving's webhook, with default feature flags.
// Reads one Service as JSON on stdin and prints its errors and warnings, if any.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"

	"knative.dev/pkg/apis"
	serving "knative.dev/serving/pkg/apis/serving/v1"
)

func main() {
	var service serving.Service
	decoder := json.NewDecoder(os.Stdin)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&service); err != nil {
		log.Fatal(err)
	}
	ctx := apis.WithinCreate(context.Background())
	service.SetDefaults(ctx)
	if err := service.Validate(ctx); err != nil {
		fmt.Print(err.Error())
	}
}
