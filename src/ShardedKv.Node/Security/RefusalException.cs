using ShardedKv.Http.Problems;

namespace ShardedKv.Node.Security;

/// <summary>Ends a login, a change of users and roles, or a request about an application's data with this response.
/// </summary>
internal sealed class RefusalException(Problem problem) : Exception(problem.Detail)
{
    public Problem Problem => problem;

    public static RefusalException Malformed(string detail) => new(new(ProblemTypes.Malformed, detail));

    /// <summary>Leaves out the name of the C# parameter, which means nothing to the caller.</summary>
    public static RefusalException Malformed(ArgumentException invalid) =>
        Malformed(invalid.Message.Replace($" (Parameter '{invalid.ParamName}')", "", StringComparison.Ordinal));

    /// <summary>The request is well formed, but does not fit the users and roles that exist.</summary>
    public static RefusalException Conflict(string detail) => new(new(ProblemTypes.AccessChangeRefused, detail));
}
