using System.Text.Json;

namespace ShardedKv.Client.Http;

/// <summary>Tells the store's answers from those of a proxy, a login page or an application's other routes.</summary>
internal static class ForeignAnswers
{
    /// <summary>A refusal of the request as it is, such as for its credentials or its size, whoever says so.</summary>
    public static bool IsRefusal(int status) => status is 400 or 401 or 403 or 407 or 413 or 414 or 431;

    /// <returns>The answer itself if it is the store's or a refusal, otherwise what it means for the request.</returns>
    public static NodeAnswer Judge(Uri node, string target, NodeAnswer.Answered answer)
    {
        if (answer.IsSuccess)
        {
            return Fits(target, answer) ? answer : Success(node, answer.Status);
        }

        var problem = answer.Problem;
        if (problem.Name == "no-such-resource" && node.AbsolutePath != "/")
        {
            return new NodeAnswer.Unreachable(
                $"{node}: the node does not know this path. Check the address's path prefix and the node's version.")
            { IsLasting = true };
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
    private static bool Fits(string target, NodeAnswer.Answered answer) => target.Split('?')[0] switch
    {
        "/v1/kv" when target.StartsWith("/v1/kv?key64=", StringComparison.Ordinal) =>
            answer.ETag is ['"', _, .., '"'] tag && !tag.AsSpan().Trim('"').ContainsAnyExceptInRange('0', '9')
            && answer.MediaType is null or "application/octet-stream",
        "/healthz/live" => answer.Body.Span.SequenceEqual("live\n"u8),
        "/healthz/ready" => answer.Body.Span.SequenceEqual("ready\n"u8),
        "/v1/status" => Has(answer, "configurationNumber", "nodes", "groups", "shards"),
        "/v1/configuration" => Has(answer, "featureLevel", "limits", "shards"),
        "/v1/controller/query" => Has(answer, "number", "shards", "groups"),
        "/v1/controller/join" or "/v1/controller/leave" or "/v1/controller/move" or "/v1/controller/drain" =>
            Has(answer, "operation"),
        var path when path.EndsWith("/restore", StringComparison.Ordinal) => Has(answer, "rows"),
        _ => answer.MediaType is null or "application/json",
    };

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
