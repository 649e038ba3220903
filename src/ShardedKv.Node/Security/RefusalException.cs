using ShardedKv.Http.Problems;

namespace ShardedKv.Node.Security;

/// <summary>Ends a login or a change of users and roles with this response.</summary>
internal sealed class RefusalException(Problem problem) : Exception(problem.Detail)
{
    public Problem Problem => problem;

    public static RefusalException Malformed(string detail) => new(new(ProblemTypes.Malformed, detail));

    /// <summary>The request is well formed, but does not fit the users and roles that exist.</summary>
    public static RefusalException Conflict(string detail) => new(new(ProblemTypes.AccessChangeRefused, detail));
}
