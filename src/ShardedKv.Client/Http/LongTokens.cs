using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>The client's side of <see cref="ShortTokens"/>. The rest of the client sees only whole tokens.</summary>
internal static class LongTokens
{
    /// <summary>Adds the request's headers to the message.</summary>
    public static void AddHeaders(HttpRequestMessage message, NodeRequest request)
    {
        if (request.SpansShards || SessionOf(request) is { Length: > ShortTokens.ResponseCharactersMax / 2 })
        {
            message.Headers.TryAddWithoutValidation(ShortTokens.Prefer, ShortTokens.Preference);
        }

        foreach (var (name, value) in request.Headers)
        {
            if (!IsSplit(name, value))
            {
                message.Headers.TryAddWithoutValidation(name, value);
                continue;
            }

            foreach (var (place, piece) in ShortTokens.Pieces(value).Index())
            {
                message.Headers.TryAddWithoutValidation(ShortTokens.HeaderOfPiece(name, place + 1), piece);
            }
        }
    }

    /// <summary>Returns the answer as the node would have given it without the preference.</summary>
    public static NodeAnswer.Answered Restore(
        NodeRequest request, HttpResponseMessage response, NodeAnswer.Answered answer)
    {
        if (!response.Headers.TryGetValues(ShortTokens.Applied, out var values)
            || values.FirstOrDefault(value => value is ShortTokens.Preference or ShortTokens.InBody) is not { } applied)
        {
            return answer;
        }

        if (applied == ShortTokens.InBody && ShortTokens.Unwrap(answer.Body) is var (token, json))
        {
            var problem = answer.IsSuccess ? null : ReceivedProblem.Read(answer.Status, json);
            answer = answer with { Token = token, Body = json, Received = problem };
        }

        return answer with { Token = Combine(SessionOf(request), answer.Token) };
    }

    private static string? Combine(string? sent, string? seen)
    {
        if (sent is null || seen is null
            || !SessionToken.TryParse(sent, out var before) || !SessionToken.TryParse(seen, out var added))
        {
            return seen ?? sent;
        }

        // Like a node, it ignores the marks of another cluster.
        return (before.Cluster ?? added.Cluster) switch
        {
            null => before.Merge(added).ToText(),
            { } cluster when (added.Cluster ?? cluster) == cluster => before.Reach(added.Marks, cluster).ToText(),
            _ => sent,
        };
    }

    private static bool IsSplit(string name, string value) =>
        value.Length > ShortTokens.PieceCharactersMax
        && name is StoreHeaders.SessionToken or StoreHeaders.LastEventId;

    private static string? SessionOf(NodeRequest request) =>
        request.Headers.FirstOrDefault(static header => header.Name == StoreHeaders.SessionToken).Value;
}
