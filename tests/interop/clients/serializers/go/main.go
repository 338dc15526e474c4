// The package sr of franz-go. ../../../suites/test_schema_registry.py describes the input and the output.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"os"
	"reflect"
	"time"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type testCase struct {
	Topic, Schema, Message string
	Format                 sr.SchemaType
	Import                 struct{ Name, Schema string }
	Value                  json.RawMessage
	Data                   []byte
}

type order struct {
	ID       string `avro:"id"`
	Customer struct {
		Name  string  `avro:"name"`
		Email *string `avro:"email"`
	} `avro:"customer"`
	Status string            `avro:"status"`
	Labels map[string]string `avro:"labels"`
	Lines  []struct {
		Sku   string `avro:"sku"`
		Count int    `avro:"count"`
	} `avro:"lines"`
	Total  *big.Rat  `avro:"total" json:"-"`
	Due    time.Time `avro:"due" json:"-"`
	Placed time.Time `avro:"placed"`
}

// Positions of the messages in the text of their file.
var indexes = map[string][]int{"shop.Receipt": {0}, "shop.Order": {1}, "shop.Order.Line": {1, 0}}

// codec is the value of a case with the functions for its type.
type codec struct {
	value, empty any
	encode       func(any) ([]byte, error)
	decode       func([]byte, any) error
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func avroCodec(it testCase, texts ...string) codec {
	var schema avro.Schema
	cache := &avro.SchemaCache{}
	for _, text := range texts {
		schema = must(avro.ParseWithCache(text, "", cache))
	}
	var value order
	var logical struct {
		Total json.Number
		Due   string
	}
	check(json.Unmarshal(it.Value, &value))
	check(json.Unmarshal(it.Value, &logical))
	value.Total, _ = new(big.Rat).SetString(logical.Total.String())
	value.Due = must(time.Parse(time.DateOnly, logical.Due))
	encode := func(value any) ([]byte, error) { return avro.Marshal(schema, value) }
	decode := func(data []byte, value any) error { return avro.Unmarshal(schema, data, value) }
	return codec{&value, &order{}, encode, decode}
}

func protobufCodec(it testCase) codec {
	var files descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(must(os.ReadFile(os.Args[2])), &files))
	found := must(must(protodesc.NewFiles(&files)).FindDescriptorByName(protoreflect.FullName(it.Message)))
	value := dynamicpb.NewMessage(found.(protoreflect.MessageDescriptor))
	check(protojson.Unmarshal(it.Value, value))
	encode := func(value any) ([]byte, error) {
		return proto.MarshalOptions{Deterministic: true}.Marshal(value.(proto.Message))
	}
	decode := func(data []byte, value any) error { return proto.Unmarshal(data, value.(proto.Message)) }
	return codec{value, value.New().Interface(), encode, decode}
}

// prepare registers the schemas of a case, and builds its serde from the texts that the registry returns.
func prepare(it testCase) (*sr.Serde, codec) {
	ctx, client := context.Background(), must(sr.NewClient(sr.URLs(os.Getenv("SCHEMA_REGISTRY_URL"))))
	imported := must(client.CreateSchema(ctx, it.Import.Name, sr.Schema{Type: it.Format, Schema: it.Import.Schema}))
	references := []sr.SchemaReference{{Name: it.Import.Name, Subject: imported.Subject, Version: imported.Version}}
	schema := sr.Schema{Type: it.Format, Schema: it.Schema, References: references}
	id := must(client.CreateSchema(ctx, it.Topic+"-value", schema)).ID
	var found codec
	switch it.Format {
	case sr.TypeAvro:
		found = avroCodec(it, imported.Schema.Schema, must(client.SchemaByID(ctx, id)).Schema)
	case sr.TypeProtobuf:
		found = protobufCodec(it)
	default:
		found = codec{&map[string]any{}, &map[string]any{}, json.Marshal, json.Unmarshal}
		check(json.Unmarshal(it.Value, found.value))
	}
	var serde sr.Serde
	serde.Register(id, found.value, sr.EncodeFn(found.encode), sr.DecodeFn(found.decode), sr.Index(indexes[it.Message]...))
	return &serde, found
}

func run(it testCase) (result map[string]any) {
	defer func() {
		if failure := recover(); failure != nil {
			result = map[string]any{"error": fmt.Sprint(failure)}
		}
	}()
	serde, found := prepare(it)
	if os.Args[1] == "write" {
		return map[string]any{"data": must(serde.Encode(found.value)), "header": ""}
	}
	check(serde.Decode(it.Data, found.empty))
	if !reflect.DeepEqual(must(found.encode(found.empty)), must(found.encode(found.value))) {
		panic(fmt.Sprintf("read %+v", found.empty))
	}
	return map[string]any{}
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var it testCase
		check(input.Decode(&it))
		check(json.NewEncoder(os.Stdout).Encode(run(it)))
	}
}
