namespace ShardedKv.Http.Routes;

/// <summary>The names of all query parameters.</summary>
internal static class QueryNames
{
    public const string After = "after";
    public const string After64 = "after64";
    public const string At = "at";
    public const string Before = "before";
    public const string Collection = "collection";
    public const string Confirm = "confirm";
    public const string Content = "content";
    public const string AsIs = "as-is";
    public const string Cut = "cut";
    public const string ExpiresAfter = "expires-after";
    public const string From = "from";
    public const string From64 = "from64";
    public const string Full = "full";
    public const string Id = "id";
    public const string IfValue = "if-value";
    public const string Index = "index";
    public const string Is = "is";
    public const string Journal = "journal";
    public const string Key = "key";
    public const string Key64 = "key64";
    public const string Kind = "kind";
    public const string Limit = "limit";
    public const string MaxStaleness = "max-staleness";
    public const string MinBytes = "min-bytes";
    public const string Mode = "mode";
    public const string Name = "name";
    public const string Node = "node";
    public const string Number = "number";
    public const string Offset = "offset";
    public const string OfEvent = "event-offset";
    public const string Plan = "plan";
    public const string SkipUniqueCheck = "skip-unique-check";
    public const string Warning = "warning";
    public const string Op = "op";
    public const string Order = "order";
    public const string Prefix = "prefix";
    public const string Prefix64 = "prefix64";
    public const string Progress = "progress";
    public const string Queue = "queue";
    public const string Read = "read";
    public const string ReadModel = "read-model";
    public const string Revision = "revision";
    public const string Since = "since";
    public const string Tag = "tag";
    public const string Timeout = "timeout";
    public const string To = "to";
    public const string To64 = "to64";
    public const string Whole = "whole";
    public const string Where = "where";
    public const string Total = "total";
}
