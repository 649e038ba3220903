using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Http.Json;

/// <summary>The operations of a batch or transaction in JSON. Their members follow from their declarations.</summary>
internal static class KeyOperationJson
{
    private static readonly Dictionary<RequestType, DocumentReader<KeyOperationDocument>> Readers =
        KeyOperations.Named.ToDictionary(
            type => type,
            type => new DocumentReader<KeyOperationDocument>(
                ContractJson.Types.KeyOperationDocument, type.Name, MembersOf(type)));

    /// <summary>The members that an operation of this type can have, with those of its condition.</summary>
    public static IEnumerable<JsonPropertyInfo> MembersOf(RequestType named) =>
        from member in ContractJson.Types.KeyOperationDocument.Properties
        let operand = FieldAttribute.Of(member)!.Operand
        where (KeyOperations.ConditionalOf(named) ?? named).Takes.HasFlag(operand)
        orderby operand
        select member;

    /// <exception cref="FormatException">The object is not a valid operation.</exception>
    public static KvRequest Read(JsonFields fields) => Read(fields, KeyOperations.CreateSimplest);

    /// <summary>Also keeps a condition that makes no difference to the store.</summary>
    /// <inheritdoc cref="Read(JsonFields)"/>
    public static KvRequest ReadAsWritten(JsonFields fields) => Read(fields, KeyOperations.Create);

    /// <exception cref="ArgumentException">One of the operations is not allowed in a batch or transaction.</exception>
    public static KeyOperationDocument[] DocumentsOf(ImmutableArray<KvRequest> operations) =>
        operations.IsDefault ? [] : [.. operations.Select(DocumentOf)];

    private static KvRequest Read(JsonFields fields, Func<RequestType, Core.Keys.Key, Operands, KvRequest> create)
    {
        fields.MustBeObject();
        var op = fields.Element.TryGetProperty("op", out var name) && name.ValueKind == JsonValueKind.String
            ? name.GetString()!
            : throw fields.Wrong($"has no op; the valid ops are {KeyOperations.Names}");
        var type = KeyOperations.Find(op)
            ?? throw fields.Wrong($"has the unknown op '{Excerpt(op)}'; the valid ops are {KeyOperations.Names}");

        var document = Readers[type].Read(fields);
        var key = fields.Key(document.Key, document.Key64);
        var condition = ConditionJson.Read(document, fields);
        return create(type, key, new Operands(
            type.Has(OperandKinds.Value) ? fields.Value(document.Value, document.Value64) : default,
            condition,
            JsonFields.ExpiryOf(document.ExpiresAfterMs),
            document.By ?? 1));
    }

    private static KeyOperationDocument DocumentOf(KvRequest operation)
    {
        if (operation is KvWrite { Id: not null })
        {
            throw new ArgumentException(
                "An operation cannot have its own id. Set the id on the batch or transaction.", nameof(operation));
        }

        if (operation is not { Type: { IsOperation: true } type, Operands: var operands })
        {
            throw new ArgumentException(
                $"{operation?.GetType().Name ?? "null"} is not allowed in a batch or transaction.", nameof(operation));
        }

        if (operation.Holding is not null)
        {
            throw new ArgumentException(
                "An operation cannot have its own lock token. Set it on the batch or transaction.", nameof(operation));
        }

        var document = new KeyOperationDocument
        {
            Op = KeyOperations.NameOf(type),
            Key64 = new Base64Bytes(operation.Key.Memory),
            Value64 = type.Has(OperandKinds.Value) ? new Base64Bytes(operands.Value) : null,
            By = type.Has(OperandKinds.Number) ? operands.Number : null,
            ExpiresAfterMs = ContractJson.MillisecondsOf(operands.ExpiresAfter),
        };
        return ConditionJson.With(document, operands.Condition);
    }
}
