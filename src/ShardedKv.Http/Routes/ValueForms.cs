using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>The forms of the values in parameters, headers and JSON members.</summary>
internal static class ValueForms
{
    public static readonly ValueForm Text = new("string");
    public static readonly ValueForm Integer = new("integer");
    public static readonly ValueForm Int32 = Integer with { Format = "int32" };
    public static readonly ValueForm Int64 = Integer with { Format = "int64" };
    public static readonly ValueForm AnyObject = new("object");

    public static readonly ValueForm Bytes = new("string")
    {
        Name = "Bytes",
        Format = "binary",
        Description = "Any bytes.",
    };

    public static readonly ValueForm Base64Url = new("string")
    {
        Name = "Base64Url",
        Pattern = "^[A-Za-z0-9_-]*={0,2}$",
        Description = "Bytes in base64url (RFC 4648 §5), with or without padding.",
    };

    public static readonly ValueForm Duration = new("string")
    {
        Name = "Duration",
        Pattern = "^([0-9]+(ms|s|m|h|d))+$",
        Description = "An integer followed by a unit, or several from the largest unit to the smallest, as in `1h30m`.",
        Example = "250ms",
    };

    public static readonly ValueForm Token = new("string")
    {
        Name = "Token",
        Description = "An opaque token that records the client's position in each shard's history.",
    };

    public static readonly ValueForm LockToken = new("string")
    {
        Name = "LockToken",
        Pattern = "^[0-9]+@.+$",
        Description = "A fencing token: a number that increases with each new holder, and the lock's name.",
        Example = "12@nightly",
    };

    public static readonly ValueForm OperationId = new("string")
    {
        Name = "OperationId",
        Pattern = "^[0-9a-fA-F]{32}$",
        Description = "A change's id in 32 hexadecimal digits.",
    };

    public static readonly ValueForm LargeBytes = new("integer")
    {
        Name = "LargeBytes",
        Format = "int64",
        Minimum = 1,
        Description = "The length of a large value that is stored in parts. `value64` is then only a placeholder; "
            + "read the value with `GET /v1/kv/{key}`.",
    };

    public static readonly ValueForm Expiry = Text with { Words = ["never"], Or = Duration };

    public static ValueForm ProblemUri => Text with
    {
        Words = [.. ProblemTypes.All.Select(type => type.Uri).Order(StringComparer.Ordinal)],
    };
}
