# refused: teams: maxBytes of t0 is "0". Write a size
# refused: teams: maxBytes of t1 is "-1". Write a size
# refused: teams: maxBytes of t2 is "". Write a size
# refused: teams: maxBytes of t3 is "500m". Write a size
# refused: teams: maxBytes of t4 is "10gb". Write a size
# refused: teams: maxBytes of t5 is "lots". Write a size
# refused: teams: maxBytes of t6 is "0.5". Write a size
# refused: teams: maxBytes of t7 is "1e+30". Write a size
# refused: teams: maxBytes of t8 is "5Pi". Write a size
# refused: teams: maxBytes of t9 is "18446744073709552640". Write a size
teams:
  - {namespace: t0, maxBytes: 0}
  - {namespace: t1, maxBytes: -1}
  - {namespace: t2, maxBytes: ""}
  - {namespace: t3, maxBytes: 500m}
  - {namespace: t4, maxBytes: 10gb}
  - {namespace: t5, maxBytes: lots}
  - {namespace: t6, maxBytes: 0.5}
  - {namespace: t7, maxBytes: 1e30}
  - {namespace: t8, maxBytes: 5Pi}
  - {namespace: t9, maxBytes: "18446744073709552640"}
authorization: {type: simple}
