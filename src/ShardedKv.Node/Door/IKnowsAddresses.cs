namespace ShardedKv.Node.Door;

/// <summary>A door that knows where the cluster's nodes serve HTTP, without asking them.</summary>
internal interface IKnowsAddresses
{
    IEnumerable<string> HttpAddresses { get; }
}
