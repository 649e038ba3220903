using System.Text.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>Tells the store's answers from those of a proxy, a login page or an application's other routes.</summary>
internal static class ForeignAnswers
{
    private static readonly string KeyTarget = KeyRoutes.List.TargetWith((QueryNames.Key64, ""));

    /// <summary>A refusal of the request as it is, such as for its credentials or its size, whoever says so.</summary>
    public static bool IsRefusal(int status) => status is 400 or 401 or 403 or 407 or 413 or 414 or 431;

    /// <returns>The answer itself if it is the store's or a refusal, otherwise what it means for the request.</returns>
    public static NodeAnswer Evaluate(Uri node, string target, NodeAnswer.Answered answer)
    {
        if (answer.IsSuccess)
        {
            return Fits(target, answer) ? answer : Success(node, answer.Status);
        }

        var problem = answer.Problem;
        if (answer.Is(ProblemTypes.NoSuchResource) && node.AbsolutePath != "/")
        {
            return new NodeAnswer.Unreachable(
                $"{node}: the node does not know this path. Check the address's path prefix and the node's version.")
            { IsLasting = true, IsUnknownPath = true };
        }

        if (problem.Name.Length > 0 || IsRefusal(answer.Status))
        {
            return answer;
        }

        // A proxy also answers 502, 503 and 504 after it has passed the request on.
        problem = problem with { Detail = $"{node}: {problem.Detail}" };
        var isLasting = answer.Status is not (408 or 429);
        return answer.Status >= 500
            ? new NodeAnswer.Lost(problem.ToString()) { Foreign = problem }
            : new NodeAnswer.Unreachable(problem.ToString()) { Foreign = problem, IsLasting = isLasting };
    }

    /// <summary>Whoever has answered may have passed the request on.</summary>
    public static NodeAnswer Success(Uri node, int status)
    {
        var detail = $"{node}: the response did not come from the store. Check the address and its path prefix.";
        var foreign = new ProblemDocument(status, "", $"status {status}", detail);
        return new NodeAnswer.Lost(foreign.ToString()) { Foreign = foreign, IsLasting = true };
    }

    /// <summary>Answers to listings, batches and the like are checked in full where they are read.</summary>
    private static bool Fits(string target, NodeAnswer.Answered answer)
    {
        if (target.StartsWith(KeyTarget, StringComparison.Ordinal))
        {
            return answer.ETag is ['"', _, .., '"'] tag && !tag.AsSpan().Trim('"').ContainsAnyExceptInRange('0', '9')
                && answer.MediaType is null or "application/octet-stream";
        }

        return Routes.Find(target.Split('?')[0], out _)?.Resource switch
        {
            Resource.Live => answer.Body.Span.SequenceEqual("live\n"u8),
            Resource.Ready => answer.Body.Span.SequenceEqual("ready\n"u8)
                || answer.Body.Span.StartsWith("ready\nwarning: "u8),
            Resource.Status => Has(answer, "configurationNumber", "nodes", "groups", "shards"),
            Resource.Configuration => Has(answer, "featureLevel", "limits", "shards"),
            Resource.Query => Has(answer, "number", "shards", "groups"),
            Resource.Change => Has(answer, "operation"),
            Resource.Recovery => Has(answer, "survivors", "shardsAtRisk"),
            Resource.FeatureLevel => Has(answer, "featureLevel"),
            Resource.Keep => Has(answer, "history", "serves"),
            Resource.Cut => Has(answer, "shards"),
            Resource.Restore => Has(answer, "rows"),
            Resource.Origin => Has(answer, "ancestors"),
            _ => answer.MediaType is null or "application/json",
        };
    }

    private static bool Has(NodeAnswer.Answered answer, params string[] members)
    {
        try
        {
            using var document = JsonDocument.Parse(answer.Body);
            var root = document.RootElement;
            return root.ValueKind == JsonValueKind.Object && members.All(member => root.TryGetProperty(member, out _));
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
