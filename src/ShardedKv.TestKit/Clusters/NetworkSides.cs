using ShardedKv.Actors.Links;

namespace ShardedKv.TestKit.Clusters;

/// <summary>Which nodes of a <see cref="KvTestCluster"/> reach each other: those on one side do.</summary>
internal sealed class NetworkSides(LinkNetwork network, int nodes)
{
    // By node; all are on one while nothing is cut.
    private int[] _sides = new int[nodes];

    /// <summary>The side of the node with this index.</summary>
    public int Of(int node) => _sides[node];

    /// <summary>As <see cref="KvTestCluster.Partition"/>.</summary>
    public void Partition(int[][] sides)
    {
        var next = new int[nodes];
        for (var side = 0; side < sides.Length; side++)
        {
            foreach (var node in sides[side])
            {
                if (node < 0 || node >= next.Length || next[node] != 0)
                {
                    throw new ArgumentException(
                        $"Node {node} is listed on two sides of the partition, "
                        + $"or is not in the cluster (nodes 0 to {next.Length - 1}).",
                        nameof(sides));
                }

                next[node] = side + 1;
            }
        }

        Cut(next);
    }

    public void Heal() => Cut(new int[nodes]);

    private void Cut(int[] sides)
    {
        for (var one = 0; one < sides.Length; one++)
        {
            for (var other = 0; other < one; other++)
            {
                if (sides[one] == sides[other])
                {
                    network.Heal(KvTestNode.AddressOf(one), KvTestNode.AddressOf(other));
                }
                else
                {
                    network.Cut(KvTestNode.AddressOf(one), KvTestNode.AddressOf(other));
                }
            }
        }

        _sides = sides;
    }
}
