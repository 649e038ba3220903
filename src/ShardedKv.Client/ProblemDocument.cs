using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;

namespace ShardedKv.Client;

/// <summary>An HTTP error from a node, as a problem document (RFC 9457).</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Name">
/// A stable name for programs, such as <c>no-leader</c> or <c>condition-failed</c>. It is empty if the response was not
/// one of the store's problem documents, for example if it came from a proxy.
/// </param>
/// <param name="Title">A short summary of the kind of problem.</param>
/// <param name="Detail">What was wrong with this request, and what to do.</param>
public sealed record ProblemDocument(int Status, string Name, string Title, string Detail)
{
    /// <summary>After a failed condition, the key's current revision, or null if the key does not exist.</summary>
    public long? Revision { get; init; }

    /// <summary>
    /// After a failed condition, the key's current value, or null if the key does not exist or the value is too long to
    /// include.
    /// </summary>
    public ReadOnlyMemory<byte>? Value { get; init; }

    /// <summary>
    /// After a refused transaction, the key of the rejected operation. It is null for other problems.
    /// </summary>
    public Key? Key { get; init; }

    /// <summary>How long to wait before retrying, or null if the node did not say.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>Returns the title and the detail on one line.</summary>
    public override string ToString() => Detail.Length == 0 ? Title : $"{Title}: {Detail}";

    /// <summary>True if it is one of the store's problems, but this version of the client does not know it.</summary>
    internal bool IsUnknown => Name.Length > 0 && ProblemTypes.Find(Status, Name) is null;

    internal static ProblemDocument Of(ReceivedProblem problem) =>
        new(problem.Status, problem.Name, problem.Title, problem.Detail)
        {
            Revision = problem.Current?.Revision.Value,
            Value = problem.Current?.Value,
            Key = problem.Key,
        };

    internal static ProblemDocument OfForeign(int status, ReadOnlySpan<byte> body)
    {
        var meaning = status switch
        {
            401 or 403 or 407 => "The server requires credentials, or rejected those that were sent.",
            413 or 414 or 431 => "The request is too large for the server or a proxy.",
            400 or 408 or 429 or >= 500 => "The server or a proxy could not handle the request.",
            _ => "The response did not come from the store. Check the address and its path prefix.",
        };
        var said = QuotedText.Excerpt(Encoding.UTF8.GetString(body).Trim(), QuotedText.QuotationCharactersMax);
        return new ProblemDocument(
            status, "", $"status {status}", said.Length == 0 ? meaning : $"{meaning} It says: {said}");
    }
}
