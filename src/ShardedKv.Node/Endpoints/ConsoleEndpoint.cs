using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /console/</c>: a page that shows and operates the cluster. It asks this interface alone, by relative addresses, as any other client does.</summary>
internal static class ConsoleEndpoint
{
    /// <param name="file">A name in the console's folder, or null for a path that leads there.</param>
    public static Task HandleAsync(Exchange exchange, string? file)
    {
        if (file is null && (exchange.RawTarget != "/" || exchange.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)))
        {
            exchange.Redirect("console/");
            return Task.CompletedTask;
        }

        return file is not null && ConsoleFiles.Find(file) is { } found
            ? exchange.PageAsync(found.Content, found.MediaType, found.Tag).AsTask()
            : exchange.ProblemAsync(RequestProblems.NoSuchResource).AsTask();
    }
}
