using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Problems;

/// <summary>A problem document as a client reads it. It may come from a node of another version.</summary>
/// <param name="Name">The last part of its type.</param>
internal sealed record ReceivedProblem(int Status, string Name, string Title, string Detail)
{
    /// <summary>Long enough to keep a detail that a node has already shortened.</summary>
    private const int DetailCharactersMax = 2 * QuotedText.MessageCharactersMax;

    /// <summary>Null if this program does not know the problem.</summary>
    public ProblemType? Type => ProblemTypes.Find(Status, Name);

    /// <summary>The key of the operation that made a transaction fail; otherwise null.</summary>
    public Key? Key { get; init; }

    /// <summary>The state of an existing key after a failed condition; otherwise null.</summary>
    public PresentValue? Current { get; init; }

    /// <summary>The number of keys that a refused range delete had already deleted; otherwise null.</summary>
    public long? Count { get; init; }

    /// <inheritdoc cref="ReadOnly.NodeRefusesWrites"/>
    public bool NodeRefusesWrites { get; init; }

    /// <summary>Null if the response has no <c>Retry-After</c> header.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <returns>Null if the body is not one of the store's problem documents.</returns>
    public static ReceivedProblem? Read(int status, ReadOnlyMemory<byte> body) =>
        ContractJson.TryRead(body, ContractJson.Types.ErrorDocument, document => Of(status, document));

    /// <inheritdoc cref="Read"/>
    /// <exception cref="FormatException">The document's key is invalid.</exception>
    public static ReceivedProblem? Of(int status, ErrorDocument document)
    {
        if (!document.Type.StartsWith(ProblemType.UriPrefix, StringComparison.Ordinal))
        {
            return null;
        }

        return new ReceivedProblem(
            status,
            document.Type[ProblemType.UriPrefix.Length..],
            QuotedText.Excerpt(document.Title),
            QuotedText.Excerpt(document.Detail, DetailCharactersMax))
        {
            Key = BytesJson.KeyOf(document.Key, document.Key64),
            Count = document.Count,
            NodeRefusesWrites = document.NodeRefusesWrites == true,
            Current = document.Revision is { } revision
                ? new PresentValue(new Revision(revision), document.Value64?.Bytes)
                : null,
        };
    }

    /// <summary>The reply to a request whose response cannot be understood. It claims nothing about the data.</summary>
    public static KvReply NotUnderstood(KvRequest request, string reason) =>
        request.IsWrite ? new OutcomeUnknown(reason) : new Unavailable(reason);

    /// <summary>The reply that the problem stands for in the error table.</summary>
    public KvReply ReplyTo(KvRequest request)
    {
        if (Type is not { } type)
        {
            return NotUnderstood(
                request,
                $"the node responded with {Status} '{QuotedText.Excerpt(Name)}', which this client does not know; "
                + $"upgrade the client. The node says: {Detail}");
        }

        return type.ReplyOf(this) switch
        {
            Rejected why when Key is { } key => new TransactionRefused(key, why),
            Rejected why when Count is { } count => new RangePartlyDeleted(count, why),
            var reply => reply,
        };
    }
}
