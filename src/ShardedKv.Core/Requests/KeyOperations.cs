using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>How the HTTP API and <c>skv</c> spell the operations on one key. Node and client both read it.</summary>
/// <remarks>An operation with a condition has no name of its own there: it is the plain one plus a condition.</remarks>
internal static class KeyOperations
{
    /// <summary>The operations that have a name.</summary>
    public static readonly ImmutableArray<RequestType> Named =
        [.. RequestTypes.Operations.Where(type => type.Unconditional is null)];

    /// <summary>Those that have no HTTP method of their own, and are sent as POST with <c>?op=</c>.</summary>
    public static readonly ImmutableArray<RequestType> Posted = [.. Named.Where(type => MethodOf(type) == "POST")];

    /// <summary>All names, as a sentence lists them.</summary>
    public static string Names { get; } = QuotedText.Listed(Named.Select(type => type.Name));

    /// <returns>Null if no operation has this name.</returns>
    public static RequestType? Find(string? name) => Named.FirstOrDefault(type => type.Name == name);

    public static string NameOf(RequestType type) => (type.Unconditional ?? type).Name;

    public static string MethodOf(RequestType type) => NameOf(type) switch
    {
        "get" => "GET",
        "put" => "PUT",
        "delete" => "DELETE",
        _ => "POST",
    };

    /// <returns>The same operation with a condition; null if it takes none.</returns>
    public static RequestType? ConditionalOf(RequestType named) =>
        RequestTypes.Operations.FirstOrDefault(type => type.Unconditional == named);

    /// <exception cref="ArgumentException">There is a condition, and the operation takes none.</exception>
    public static KvRequest Create(RequestType named, Key key, Operands operands) =>
        (operands.Condition is null ? named : ConditionalOf(named))?.Create!(key, operands)
        ?? throw new ArgumentException($"The operation '{named.Name}' takes no condition.", nameof(operands));

    /// <summary>Drops the condition from "delete if present". An absent key gets "not found" either way, and the plain
    /// delete needs a lower feature level.</summary>
    /// <inheritdoc cref="Create"/>
    public static KvRequest CreateSimplest(RequestType named, Key key, Operands operands)
    {
        var isRedundant = named == RequestTypes.Delete && operands.Condition is IfPresent;
        return Create(named, key, isRedundant ? operands with { Condition = null } : operands);
    }

    /// <summary>The opposite of <see cref="ReplyOf"/>.</summary>
    /// <returns>The revision, and the value if the reply has one.</returns>
    public static (Revision Revision, ReadOnlyMemory<byte>? Value) ResultOf(KvReply reply) => reply switch
    {
        Done done => (done.Revision, default(ReadOnlyMemory<byte>?)),
        Found found => (found.Revision, found.Value),
        Replaced replaced => (replaced.Revision, replaced.Previous),
        Counted counted =>
            (counted.Revision, Encoding.ASCII.GetBytes(counted.Value.ToString(CultureInfo.InvariantCulture))),
        _ => throw new ArgumentException($"{reply} is not the result of an operation on one key.", nameof(reply)),
    };

    /// <summary>The reply to an operation that succeeded.</summary>
    /// <returns>Null if the value is not what the operation returns.</returns>
    public static KvReply? ReplyOf(
        RequestType type, Revision revision, ReadOnlyMemory<byte> value, TimeSpan? expiresIn) =>
        type.Gives switch
        {
            ReplyShape.Revision => new Done(revision),
            ReplyShape.Value => new Found(value, revision) { ExpiresIn = expiresIn },
            ReplyShape.PreviousValue => new Replaced(revision, value),
            ReplyShape.Number =>
                long.TryParse(value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
                    ? new Counted(revision, number)
                    : null,
            _ => throw new ArgumentException($"A {type.Name} request is no operation on one key.", nameof(type)),
        };
}
