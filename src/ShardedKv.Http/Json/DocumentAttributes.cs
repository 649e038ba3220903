using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

/// <summary>Names and describes a JSON document in OpenAPI.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class DocumentAttribute(string name, string description) : Attribute
{
    public string Name => name;

    public string Description => description;

    /// <summary>It is part of a request, so a node refuses members that it does not know.</summary>
    public bool IsClosed { get; set; }
}

[AttributeUsage(AttributeTargets.Class)]
internal sealed class DocumentExampleAttribute(string json) : Attribute
{
    public string Json => json;
}

/// <summary>Describes a member of a JSON document. The limits of a list apply to its items.</summary>
/// <param name="description">Null if that of the <see cref="Form"/> says all.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class FieldAttribute(string? description) : Attribute
{
    public string? Description => description;

    /// <summary>The name of a member of <see cref="ValueForms"/>; null if the property's type says enough.</summary>
    public string? Form { get; set; }

    public object? Minimum { get; set; }

    public object? Maximum { get; set; }

    public object? LengthMin { get; set; }

    public object? Default { get; set; }

    /// <summary>The only valid values. Empty if there is no such list.</summary>
    public string[] Words { get; set; } = [];

    /// <summary>Only requests that take this operand have the member.</summary>
    public OperandKinds Operand { get; set; }

    /// <summary>A request may have the member with any value, and it has no effect.</summary>
    public bool IsIgnored { get; set; }

    /// <returns>Null if the property has none.</returns>
    public static FieldAttribute? Of(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<FieldAttribute>();
}
