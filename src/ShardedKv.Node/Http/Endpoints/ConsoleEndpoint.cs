using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>GET /console/</c>: a page that shows and operates the cluster. It asks this interface alone, by relative addresses, as any other client does.</summary>
internal static class ConsoleEndpoint
{
    /// <param name="file">As in <see cref="RequestTarget.File"/>.</param>
    public static Task HandleAsync(Exchange exchange, string? file)
    {
        if (file is null && (exchange.RawTarget != "/" || exchange.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)))
        {
            exchange.Redirect("console/");
            return Task.CompletedTask;
        }

        return file is not null && ConsoleFiles.Find(file) is { } found ? exchange.PageAsync(found).AsTask() : exchange.ProblemAsync(RequestProblems.NoSuchResource).AsTask();
    }
}
