using System.Buffers;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Problems;

/// <summary>An error answer as RFC 9457 has it: <c>application/problem+json</c> with type, title, status and detail.</summary>
/// <param name="Detail">What was wrong with this request, and what to do.</param>
internal sealed record Problem(ProblemType Type, string Detail)
{
    public const string MediaType = "application/problem+json";

    private ReadOnlyMemory<byte>? _body;

    public int Status => Type.Status;

    /// <summary>That of its type, unless the request calls for a more exact one.</summary>
    public string Title { get; init; } = Type.Title;

    /// <summary>Set with 405 only: the methods that the resource takes.</summary>
    public string? Allow { get; init; }

    /// <summary>Set when the same request may succeed later; sent in whole seconds, at least one.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>Set with 412 only, when the key is there: its revision, as an ETag and as the member <c>revision</c>, and its value
    /// as the member <c>value64</c> when it is short.</summary>
    public PresentValue? Current { get; init; }

    /// <summary>Set when one operation of a transaction stands in the way of all: its key, as the member <c>key</c>, or <c>key64</c> if it is no text.</summary>
    public Key? Key { get; private init; }

    /// <summary>Set when a range delete is refused after it has deleted keys: their number.</summary>
    public long? Count { get; private init; }

    /// <summary>Set when a restore is not confirmed yet: the id of the point that its plan is about.</summary>
    public string? At { get; init; }

    /// <summary>Set when the repair of a value is not confirmed yet: the revision that its plan is about, or 0 if the
    /// value is absent.</summary>
    public long? PlannedRevision { get; init; }

    /// <summary>Set with 507 only, if the cause is the node's setting and not a full disk.</summary>
    public bool NodeRefusesWrites { get; init; }

    /// <summary>Set with 415 only, when the body's coding is what is not taken: the codings that are.</summary>
    public string? AcceptEncoding { get; init; }

    /// <summary>Set with 307 only: where the resource is.</summary>
    public string? Location { get; init; }

    /// <summary>Set with 416 only: the length of the whole value.</summary>
    public long? ValueLength { get; init; }

    /// <summary>Set when the rest of the request's body is not worth reading.</summary>
    public bool Close { get; init; }

    public string RetryAfterText => ((int)Math.Ceiling(Math.Max(1, RetryAfter.GetValueOrDefault().TotalSeconds))).ToString();

    /// <summary>The JSON text. Made once: problems that name no particular of the request are shared.</summary>
    public ReadOnlyMemory<byte> Body => _body ??= Write();

    /// <returns>The same about this key.</returns>
    public Problem Concerning(Key key) => this with { Key = key, _body = null };

    /// <returns>The same for a range delete that had already deleted so many keys.</returns>
    public Problem AfterDeleting(long count) => this with
    {
        Detail = $"The request deleted {count} of the keys, and they stay deleted. Its next step was refused: {Detail}",
        Count = count,
        _body = null,
    };

    /// <returns>The same with another detail.</returns>
    public Problem Saying(string detail) => detail == Detail ? this : this with { Detail = detail, _body = null };

    public ErrorDocument ToDocument()
    {
        var document = new ErrorDocument
        {
            Type = Type.Uri,
            Title = Title,
            Status = Status,
            Detail = Detail,
            Count = Count,
            At = At,
            NodeRefusesWrites = NodeRefusesWrites ? true : null,
            Revision = Current?.Revision.Value ?? PlannedRevision,
            Value64 = Current?.Value is { } value ? new Base64Bytes(value) : null,
        };
        if (Key is { } key)
        {
            (document.Key, document.Key64) = BytesJson.Split(key.Memory);
        }

        return document;
    }

    private ReadOnlyMemory<byte> Write()
    {
        var text = new ArrayBufferWriter<byte>();
        ContractJson.Append(text, ToDocument(), ContractJson.Types.ErrorDocument);
        return ReadableJson.SafeInPages(text.WrittenSpan.ToArray());
    }
}
