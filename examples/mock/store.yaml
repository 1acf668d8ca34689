# An S3 server and HuggingFace hub with a real LoRA adapter of a few kB, so that nothing has to be downloaded. It is at every
# address that the documentation page names: s3://my-bucket/loras/my-lora, hf://myorg/qwen-multilingual-lora and so on.
# Written by tools/example-store.
apiVersion: v1
kind: ConfigMap
metadata:
  name: my-bucket
binaryData:
  adapter_config.json: ewogICJwZWZ0X3R5cGUiOiAiTE9SQSIsCiAgInRhc2tfdHlwZSI6ICJDQVVTQUxfTE0iLAogICJiYXNlX21vZGVsX25hbWVfb3JfcGF0aCI6ICJ0aW55LXF3ZW4zIiwKICAiciI6IDIsCiAgImxvcmFfYWxwaGEiOiA0LAogICJsb3JhX2Ryb3BvdXQiOiAwLjAsCiAgImJpYXMiOiAibm9uZSIsCiAgImZhbl9pbl9mYW5fb3V0IjogZmFsc2UsCiAgImluZmVyZW5jZV9tb2RlIjogdHJ1ZSwKICAidXNlX2RvcmEiOiBmYWxzZSwKICAidXNlX3JzbG9yYSI6IGZhbHNlLAogICJtb2R1bGVzX3RvX3NhdmUiOiBudWxsLAogICJ0YXJnZXRfbW9kdWxlcyI6IFsKICAgICJxX3Byb2oiLAogICAgInZfcHJvaiIKICBdCn0K
  adapter_model.safetensors: +AMAAAAAAAB7Il9fbWV0YWRhdGFfXyI6eyJmb3JtYXQiOiJwdCJ9LCJiYXNlX21vZGVsLm1vZGVsLm1vZGVsLmxheWVycy4wLnNlbGZfYXR0bi5xX3Byb2oubG9yYV9BLndlaWdodCI6eyJkdHlwZSI6IkYzMiIsInNoYXBlIjpbMiw2NF0sImRhdGFfb2Zmc2V0cyI6WzAsNTEyXX0sImJhc2VfbW9kZWwubW9kZWwubW9kZWwubGF5ZXJzLjAuc2VsZl9hdHRuLnFfcHJvai5sb3JhX0Iud2VpZ2h0Ijp7ImR0eXBlIjoiRjMyIiwic2hhcGUiOlsxMjgsMl0sImRhdGFfb2Zmc2V0cyI6WzUxMiwxNTM2XX0sImJhc2VfbW9kZWwubW9kZWwubW9kZWwubGF5ZXJzLjAuc2VsZl9hdHRuLnZfcHJvai5sb3JhX0Eud2VpZ2h0Ijp7ImR0eXBlIjoiRjMyIiwic2hhcGUiOlsyLDY0XSwiZGF0YV9vZmZzZXRzIjpbMTUzNiwyMDQ4XX0sImJhc2VfbW9kZWwubW9kZWwubW9kZWwubGF5ZXJzLjAuc2VsZl9hdHRuLnZfcHJvai5sb3JhX0Iud2VpZ2h0Ijp7ImR0eXBlIjoiRjMyIiwic2hhcGUiOls2NCwyXSwiZGF0YV9vZmZzZXRzIjpbMjA0OCwyNTYwXX0sImJhc2VfbW9kZWwubW9kZWwubW9kZWwubGF5ZXJzLjEuc2VsZl9hdHRuLnFfcHJvai5sb3JhX0Eud2VpZ2h0Ijp7ImR0eXBlIjoiRjMyIiwic2hhcGUiOlsyLDY0XSwiZGF0YV9vZmZzZXRzIjpbMjU2MCwzMDcyXX0sImJhc2VfbW9kZWwubW9kZWwubW9kZWwubGF5ZXJzLjEuc2VsZl9hdHRuLnFfcHJvai5sb3JhX0Iud2VpZ2h0Ijp7ImR0eXBlIjoiRjMyIiwic2hhcGUiOlsxMjgsMl0sImRhdGFfb2Zmc2V0cyI6WzMwNzIsNDA5Nl19LCJiYXNlX21vZGVsLm1vZGVsLm1vZGVsLmxheWVycy4xLnNlbGZfYXR0bi52X3Byb2oubG9yYV9BLndlaWdodCI6eyJkdHlwZSI6IkYzMiIsInNoYXBlIjpbMiw2NF0sImRhdGFfb2Zmc2V0cyI6WzQwOTYsNDYwOF19LCJiYXNlX21vZGVsLm1vZGVsLm1vZGVsLmxheWVycy4xLnNlbGZfYXR0bi52X3Byb2oubG9yYV9CLndlaWdodCI6eyJkdHlwZSI6IkYzMiIsInNoYXBlIjpbNjQsMl0sImRhdGFfb2Zmc2V0cyI6WzQ2MDgsNTEyMF19fSAgID3jpD5vh7k+EtuHPCK5Q75VzIu+n1gAPEfUgr4H6re+cBhMPVqTCD1Z5Qs+APppvl0DpDpUl4S8Ab/Avi+6CT4/NKQ9NucYPyfXTz3YLBS9/cqdPu+PSz1Ctmg+nii7vW9oXz3kG4M+Pz0yPjuOAz0SiYq+HPTjPZpqnTyQcDg+K2xdPalJiz7bMFO8q89OPdyxKj4JH4u+aqbNvd8BAL7RhP0+ci6+vOj3Jj5djx4+pM6PvdKBxr4EAHc+GHzQvQLMNz7rEqe+Tz/gvYbfoD4kK7c+97amvm+Zqr6gTjW8Bm46PldbJD2Ga5s9YiR9vvs3Fj4E9Y4+eBDfvYl8t74VQkK+BfxCPsrp3b7mKby8uLJ9vhtIBr3eY3q9FuaBO5AnwD5cZ9c9GbeqPn/OEL1gjPW9dvPBPZl9Nb90YiO8jQMkPVIbnr5Hwe09qyoPvuZhHb8jcFq9opV6vsVFBb5y8Bu99h+gPlo/0zyvWum7livHPaXy575hvJ4+/N2JvhLR4D1YOpC+8vp5vj/myr3jp/I+I5oyPp+sGr4bkZG9CWGTvl7rC7zgtBK+pc04PmS0rb5bVqu94I1Xvkf9N76vDjY+TFYBPZzPFT6bM5g+GiWTPueWr76Vdgk+P3HhvgvJgryrpfU+cE5GvboGvb01ay49od6SOxvb2Tt83UG+rXaKPmyZYz6pUlm99CShPf+PKD4rHoQ+GRfJPS7yMT6Mw4a9TuGIvv2b/b3Oc4I+CEx6PovHFT0DQRG+AYidPVzr1D6gXq0+rf0uvlAzMryZ0bm+RVqRvg7FQD3+4Mo7Pvp2PpVBoj66vFU+dO6oPuANDL4rfpC+6iIAPppvKz/irLY9dmyTvp01eD2BerY+qGWEvtiqTT5ddRy+SeyiPp0SST4rrps9/gAAP55c0b29oy++DWvtPhBdYL6pugw/XF8kvKixhL5kcf25pqAFPfr4TT1DkUS9I2aKPgB5FL9z+g2+VjuGvfzq6D4sEf++f/CtvVlRkr6YMCq+vvQjPnpj0j08VLg+3HsZvrGOiT24MZY++kRnPpAIrL1jZZA+Nn5svsXU5j6jEx49Q63mvGysij2DWlk+JenePuFsEb3lMby9KicWPjwfX74hHNm+Zv9VPo1Cwr0/O5A+5GqDvi1cOb8b45A9z6YePaDazD5wigY+0WeePYEtFj65Aby9hsKePNoKrb4P5wQ+GSpOvhJE5L1jIjM+MWBqPg/rgL4BPwA/nXUXvpvDVT5uiHM+LnFlPS1OMD3ECuY+QuJjPhMS5D3rgem+iEE/vu/SlD4JtUY9iX10vuR2JL50wpy9/6EvPpkmxj3JU38+YChRvhVsfD43ewC+/wuZve/W3T6lwZc8G7oOvepSV720CsW9VZrHPsIzsD6AiDc+55s8PVNyhT5TJ5+86L3nPcHBzT3+KrY8e//SPgSs4D5fbak+BOL0vvj/6j4FzzM+/7DmvTnWx7u9tJE+zmGWPhnkWj5PPRA9xqsSPKsBVT4NObu8l+dlvg+VH77p/w69nD+qPXjgED/HVa++zFT0Pei6u7wmEZo9Yk2tPuvlnj5n+CC9Z8AOvn9zrr4E9JG8BJ2fPim4h72dMjQ+aEU1PpJjyz3hwYo+XrvovG5VVL6yE5a+g0dtPrlcub2KN5+91ZNVPtkASr5Ll+I+4ooqPh7hBr49NCK+z3SKPiaJl76aGyS+Xb/MOhmsTz0i4Xg71D7GPZRNur3cYvi8SfChPkVbJT77Pea9UHnbPszS/r5Nvaw8dQ4rPprueD4s0OQ8pfjEvWLxFT5tGUa9rQ3zPbPSNr/BVMM9r2hKvufgcD5LcD8+vZQ6Pokdz70bRd49HTSvvfsVXD36vAq9kBBfvncP/T7XSTk+9J8Dv7LEZD5ndLK+EqdtvdXzFL4Z1wi+YJJ2PZKgpr2qZrm+MlDCuinQuj10geI+rDDUvek5mL4Bw8K9jzUnPplBYr5plji+l90NPi9NNru8XGM91AEhvmF9U77J5aW9uKsdvTIhq73vx9w94hQMPhJPDD4OY/U9CsNivldIj75IPU0+L1xPO8yS+Tz5dJS+Q4hYvZw8I770Q12+Lzohvm9Bv75Suq48Tz2VPgEyNb7c/ME8TMqLvu/wKz7Li+4+nuadvjoNab0TQrY+70+8PedY6zzfxgK/S/0ZvQIIaz420Lc+PCokPq5rFL7XyC++Jtrovoasib7aqI8+JpDqvKBfq76a2qg+dR3WvkNeoT55Y6W9MsatPYz1LT5bUYY9msKiPpB8gjt7WKe9xm4pvp3xuL7s2zG+hnJ7PspMUz7dILI+FpUuP2+eNj4DRgA+8U+ovhCdeL04iAw/0JkHPk5ODb30dp49F6byvqCSVb4XnKe+BNUIv33SRD7fNHc+Sd00vXlVsT2V7YC+f+LnPdJbQz4ddMQ+z8PHPkGc+T0BGwK97HxTvrsJG75L7x0+ksgQPo3FmDuV/dQ+cA8mPofhhTsjt0O90HqePML8cr7L03q+lPGxPYq6Fb68yYq9bzucPjKvRb1OIKg+/8MJu44pwj7bvO09KhHhvgCEnj6fK1S913D7vuqT6DzFHx89ADulvnR0G76+Gww+y8S0PtcEkj6ygZw+2XCPPsMEH7+lCjq+G7c/PUIPLL9tKUU+FjRkPrd7Rr7OtsK9zXdwvqiikrs/uCW8HhDvuhXIgr7kXsY9P4SuvQZVcz78RqA9Z/S9voiruL4nFI88mGb4vX2K8D3cZU4+5t2gOz+5175H9pi+DokSPtZthr629Y0+P665vCoRBT5JUmK+SK3MvImEPb/4NFW9FhMTPpiVZb6Cr1e+g0VavPfmhDwT5E6+Hv8sPkei0r7UqI4+dKOzvpu8Ur56d6o+sJx+vvqd076wXZs89mhrvvftjr7mijO+4Wk+vo6Zeb5qq4O+iVnOPoYbLL7EqXg+Y9mzvmpRCz6OEqC+fNDqveXGIj5+1ge+2n77vlNlDb4aayG9cskSPoWRf77Zu5i9NRyAPKYW076Fedq8mQJUvnUs4D2W8eG8bHIqvUOJGr+mu968u7+9vcqbcb5VqwK++MOhvn5+Mj075Sg+QuYYPuwOBb5wBdc+v7laPva6cr46hw69WpLQvkzz8bx/aTY+x2OiPqAv1r2q9+S+dfItvTg5rj4gXRM9FjijPn3nUz5bscc+5kEZPnsZKr7XQeQ9e2MiP2KWBL7dku2+DqUGP/E60T1+byC+EGEbvs0ixb4fNzQ+gKYSPTMMIr7Wp9i9LhXbvaediD6a2zq9CZywPh19Vr7ashy+GBj3vWvnCb5SEbq81EWDPg/gmj4dQIm+/5yjPi+Rwjy3WMs+ow0svfBRVr4LFEo+r5UfPk+66r0oY7Q7gLYFPWhPnz38gtu+qE2avlcaYzxJG4U9Aj0GvoBT4b7y86s+Jbydvaf6hb5dH8w+I/OQPmHXhD7cslU+3K4RPoNNeb6Yj/k7G/W1PQIXIj7hbfM9OgOBvhPbGr5PGKq96lJIvemeX74raem+d66bvoJpnT0OhTG7qnEUPl2S8b4FEtW9qPpjPjIp+75NmYq+/S/VvjMJmz42Jv07hu8Svl9oGT3q5ri8AqhnPqqrlT7wKWo+Q7CvPURqQz5iClA+hyWVPuMU67618LA9y2WgPCJSIz3BIn+9vi2XvOgd/T17yks9iTMDPY1Wib4w1KC+hHc/vjIp5L58OQS+nVlZvkry5b5LK/i+OpnwvblvFL6+IQs/9hZdPjoYSL4QuP+9MWyBvpCzSb4FmbO9TXZJvKWIH77id1I+Ru0kPgpp+j4YmKe+7SAtPq+0v73Bks2+ZF6avahN0r7Wtt67Qy8vP2UPpz6QCOk++9yYPi0txr7guNM9OecRPZ9e3j245YS+m7/9vmatBj+nopg+Iz6dPbVj+7027Do9isOevtyydT7P7ig9QRMavfE23L2vu4i8AAoHPaYRzr2JTnY+svxWPRGjwbyCl1y+5eKbPiYDpj4/YjA+Qv7rvhxosr3KCn4+z2kXPDhPoz4GleC9ae5LPoJPBj6Ekxy/oenPvXTlcr1CgyC+gJ1kvot7yz4uUPW8zR1KPslnq760AAW/nS/yvb940D2qHzm+hcsHPrRoTT5tvOW9atV0vJHfPL7dP4o+/13iPrFK/j1bSQG+ipk0vrC+jr3Kz2M+a8tBvmhSvT5bbpy+6fYEu/ycqD62TeQ+b4vQvWrWSj7B7CE/tIiVPjc/DL8v5489cBQYP4K6lL7HyWk+e5wFv4Q+yz746Ve+GNBOPrBXaT4+CDK/GiG3voveqD286MK+AmSjuxx5cr6t5as+l14CvtAvar7ebCQ+I32cPqkcIL2CSo89j0/8PdIE/b1xA5i+1U0IPqLGtL3iJq++sOZaPrWP3j049BA96vdAvlX6Y71FEhw+gkT4PQ8pU751A2e+z1uvPVGEPD0fNlk+T0CUvm/haz5Wt+E+7fpyPgRGBj3/+Gc+CL+kvjgI470lzgM/GjvRviIwlL58pFI+sx4ovpyqEL6tS4++jlPXPrPaG76DI469VRPovvMcRT4W2xG7T07/PdtRyj6iyRw905KYvkm9gb5+8Kg8iA6pPqdymb7Qmny9fYcUvedLKD4oLmS+lZafPYCnSD4uGhu8KMbIvEJpHj511xQ+1hGhPowbir64gJ0+Qd9pvVLHkb5doA2+Buedvj4uTb30W4Q+Ev0Pv/VZl75iqkQ+5hmavVvoSj7466m+xfFXvHfJJr9tvli+hGo9PuWUmz770dA+3LVlvIqnYL5sfMW9ToX1vnBjrT6Zx5Y+hOlovhZx6j6KKq2+x0IPPlgFT75xgN6+iKzKPX1QlL73ypg+MlJmvhwV2DyUO/W9/KkKPQTdIb5/ClI+sEwcPg5Tjzw1+AG9T1T8PsgjMr65xuC9sLZFPonANLuAKtG+/1QRvV+4xL2hlH6+UmJHPTCDkb5wLIC9/1iRvpzlxz69wpC9TWPiPfJukj3WqDQ+g1IaveL/QD4D2/88Noocv0Ponz1qYqW+bxdzPh/AXz1s6b69f3khv1HZCL/wqZa+4R/CvZ6dsL6Y/v0+a5bqPStztbzld3y+DBCuvY1Bc73hw+K9tUWfvB3/TT5Nb+G+RyNnPR4CjT6+OK++ISRCvQf7w71hYpK+wBNzPlZRp71Qj5I+G4LSPefojr3NEpM9DWXAvVIT0r6TB7Y+vW+7PXABlD6g4Oe+B/+FPq3/Uj5pdii8iLoHv5l3zTyl8iq+SrVFvbFYYTyItGe+AcQFvcUZPTtG37o+RJrPvNV5Fj9aaZe+mWgMvfKqnj56Jcm+e4sePjhJyj2CNxq+Jml2va75xT680eW9jIqOPZNK3T1wnJo+b04EvzZ0vL4wtKu+Nn6PvTAOHT7d7VQ+BOuSvZHswT7NMJi8ANMwPqaMQr5bT1U+qCo4vghjlD4Nzlw+VEzvPqmn2b3EtJS+IWNUPjOIoj35aAe+S1ervtHETD5ymPm+kYPuvXrtiD7JHYG9ZrfqPbsH+z388hc+R4KHPixSJz6bD8C9GJCdvl8ikr3rKyi+iTrPPU5wnT6QWkg+hT0yvsIHTj04i686bgbxvVlepj7eYh0+aP+4PVt7nL4UKSi///M7vnLmkT47Bly9O77Muxbshr1RB/Y96AMRu+Vw2z7pVPi8FJCGvdXTtT4iLkA+IywyPq8FBz5yoB68y2OiPUBmCT6tEdo8sIDwviNLsD4t9vW9e5wRvi0lr73DBjm+BpVgvp6LrLzxUWI+IEOXvdcT8j0J/Ky+NGJBPlqMkb4sFTM+Gsg9vmfHGb6OxqC+XIeivvnkZL0/sHm+I0ZkvbNvkT6HD1i+2XGivb8sz7znoh6+siIIvP5lbj13aIU+S1I6vpNkXb09EiW9//abPrI8gL72LC4908pEPqsxFj6PVzW+XGGEvij57L5h5Qi+SYiCvd+wv76+ulc+nO8mPSuHdb0ivwe+z3DyPVyJkr2RmgE+aR72vdlFhz7AhdC+7C2JvmRr5j7qsYU+4v3RPqPqSr6Bbjo+pBKAPp4iaj4R/Du9Z1S8Pjq21D0K1aW+VLEdP0jeAT3QzKA+HKQxvvcPb77b5GE+HmxSPnu3Pr4UkHw95QeqvviaA7+p1Is+xYeSvn4PPj5cYog+yL+9PXJFwj5pHro91xqWPZyCjjkuC9c9+nm0PTr6b742D0O8x0nAvRj0NT9QAp0+mA9Kvm1UGD6SW+C+FrxhPDiK6D6ubag8azekPsZ9vL2Lnuo9OYe/PRCKDL8bTk2+AKTyPnQZVb7oJpo+GAzcPjJTOryXeIA+a3K7PWVCGL41yRU+eezePeCcfL7b5+O9bIysvqiirL0DoCW89c16vjbI7r5UfCw+piSiPiQQab5jdJM8C04rvlysKL+VSAc/Ej2UPaogtL68YaI+Sjc5PgbxtD6AjDs+bbcHPh3Rtz5xsoy9FSN1PbkJi74Dq5K+XOxWPZL1bT3WAMu+s/O+PeBxgT7s2aC+4PKtvcx42z4EiVm+ZVESPtwSST733DY9sUwVPQ0zET7oA5M9bi8ZPSTpvL4wUHo9VL1JviOVvz5E7g0/JoeOPiGqCb85gn8+FmryPChYi75sq5u+HqiHPnnoJb6HuKO8AxOGPKsvcT43Tyu/vnedPsuXT75HyM+9XDYePoCkuz39+BO/WC0aPmf/HL0QA4S+KO8cvvlnzL5xg0g+bA+9PtZsIb4k6/C9S5a6vhziNL7ZhIK+S4q6O+GM3j7hzIY+Gkx6PnG9eL5o1VU+tEc4vhHlYr7BgDs+bMbPvIURHz+x90I9o/ycvZUrPz7AbpS+OykuPh7yxz6v6Au9
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: store
data:
  store.py: |
    """A read-only S3 server and HuggingFace hub: store.py ADDRESS PORT FOLDER PREFIX... As much of both as a client that fetches needs.

    The folder's adapter is under each prefix, in a bucket of any name; a prefix is a repository of any owner too.
    """

    import hashlib
    import json
    import re
    import socket
    import sys
    from datetime import UTC, datetime
    from email.utils import format_datetime
    from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
    from pathlib import Path
    from urllib.parse import parse_qs, quote, unquote, urlsplit

    CHANGED = datetime(2026, 1, 1, tzinfo=UTC)  # clients insist on a time; ETags say what changed
    address, port, folder, prefixes = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:]


    def objects() -> dict[str, bytes]:
        """Each adapter has another number of empty lines after its JSON, so that another source is another content."""
        return {f"{prefix}/{path.name}": path.read_bytes() + (b"\n" * number if path.suffix == ".json" else b"")
                for number, prefix in enumerate(prefixes) for path in sorted(folder.iterdir()) if path.is_file()}


    def etag(data: bytes) -> str:
        return f'"{hashlib.md5(data).hexdigest()}"'


    class Bucket(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            url = urlsplit(self.path)
            hub = re.fullmatch(r"/api/models/[^/]+/([^/]+)/revision/.+", url.path)
            if hub:
                return self.list_repository(hub[1] + "/")
            key = re.sub("/resolve/[^/]+/", "/", unquote(url.path).lstrip("/").partition("/")[2])
            if key:
                return self.give(key)
            wanted = parse_qs(url.query).get("prefix", [""])[0]
            entries = "".join(f"<Contents><Key>{quote(name)}</Key><ETag>{etag(data)}</ETag><Size>{len(data)}</Size>"
                              f"<LastModified>{CHANGED:%Y-%m-%dT%H:%M:%S.000Z}</LastModified></Contents>"
                              for name, data in objects().items() if name.startswith(wanted))
            self.answer(200, f"<ListBucketResult><EncodingType>url</EncodingType><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode())

        do_HEAD = do_GET

        def list_repository(self, prefix: str) -> None:
            files = [{"rfilename": name.removeprefix(prefix), "size": len(data)}
                     for name, data in objects().items() if name.startswith(prefix)]
            answer = {"sha": hashlib.sha1(prefix.encode()).hexdigest(), "siblings": files}
            self.answer(200 if files else 404, json.dumps(answer).encode(), {} if files else {"X-Error-Code": "RepoNotFound"})

        def give(self, key: str) -> None:
            data = objects().get(key)
            if data is None:
                return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
            headers = {"ETag": etag(data), "Last-Modified": format_datetime(CHANGED, usegmt=True)}
            part = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
            if not part:
                return self.answer(200, data, headers)
            first, last = int(part[1]), min(int(part[2] or len(data)), len(data) - 1)
            self.answer(206, data[first:last + 1], {**headers, "Content-Range": f"bytes {first}-{last}/{len(data)}"})

        def answer(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
            self.send_response(status)
            for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
                self.send_header(name, value)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)


    ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
    ThreadingHTTPServer((address, port), Bucket).serve_forever()
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: store
spec:
  selector:
    matchLabels: {app: store}
  template:
    metadata:
      labels: {app: store}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: python:3
          command: [python3, /program/store.py, $(POD_IP), "9000", /bucket]
          args: [loras/my-lora, loras/my-lora-v2, my-lora, loras/customer-support/v1, support-lora, code-lora, qwen-multilingual-lora]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          readinessProbe:
            tcpSocket: {port: 9000}
            periodSeconds: 1
          volumeMounts:
            - {name: bucket, mountPath: /bucket}
            - {name: program, mountPath: /program}
      volumes:
        - name: bucket
          configMap: {name: my-bucket}
        - name: program
          configMap: {name: store}
---
apiVersion: v1
kind: Service
metadata:
  name: store
spec:
  clusterIP: None
  selector: {app: store}
  ports:
    - {port: 9000}
